import Balancing
import Testing
import Wire

@Suite("The statistics of a whole cluster")
struct AppStatisticsTests {
    private let oak = UpstreamKey(app: "book", node: NodeID(high: 1, low: 0))
    private let elm = UpstreamKey(app: "book", node: NodeID(high: 2, low: 0))

    private func at(_ second: Int) -> Instant { Instant(nanoseconds: Int64(second) * 1_000_000_000) }

    private func requests(_ count: Int) -> UpstreamMetrics {
        var numbers = UpstreamMetrics()
        numbers[.requests] = UInt64(count)
        return numbers
    }

    @Test("what nodes count adds up, and a dead node's requests soon stop running")
    func sums() throws {
        var (here, there) = (AppStatistics(), AppStatistics())
        for second in 0...30 {
            let news = there.update(with: [.init(oak, requests(second * 7), inFlight: 2, peak: 4)], at(second))
            here.receive(news, from: elm.node, at: at(second))
            _ = here.update(with: [.init(oak, requests(second * 3), inFlight: 1)], at(second))
        }
        var total = try #require(here.totals[.appTotal("book")])
        #expect(total.inFlight == 3 && total.rate == 10 && total.lastHour[.requests] == 300)
        for second in 31...45 { _ = here.update(with: [.init(oak, requests(90))], at(second)) }
        total = try #require(here.totals[oak])
        #expect(total.inFlight == 0 && total.rate == 0 && total.lastHour[.requests] == 300)
        #expect(total.peakInFlight == 4 && total.peakRate == 10)
        for minute in 1...62 { _ = here.update(with: [.init(oak, requests(90))], at(minute * 60)) }
        total = try #require(here.totals[oak])
        #expect(total.lastHour[.requests] == 0 && total.peakInFlight == 0 && total.peakRate == 0)
    }

    @Test("an app is down while all of its copies are")
    func outages() {
        var statistics = AppStatistics()
        for second in 0..<40 {
            let readings: [AppStatistics.Reading] = [
                .init(oak, requests(0), isDown: second % 20 >= 10), .init(elm, requests(0), isDown: second >= 35),
                .init(.queue(of: "book"), requests(0)),
            ]
            _ = statistics.update(with: readings, at(second))
        }
        let hours = [oak, elm, .appTotal("book")].compactMap { statistics.totals[$0]?.lastHour }
        #expect(hours.map { $0[.outages] } == [2, 1, 1])
        #expect(hours.map { $0[.downTime] } == [20_000_000, 5_000_000, 5_000_000])
    }
}
