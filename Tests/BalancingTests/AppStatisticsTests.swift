import Balancing
import Testing
import Wire

@Suite("The statistics of a whole cluster")
struct AppStatisticsTests {
    private let oak = CopyKey(app: "book", node: NodeID(high: 1, low: 0))
    private let elm = CopyKey(app: "book", node: NodeID(high: 2, low: 0))

    private func at(_ second: Int) -> Instant { Instant(nanoseconds: Int64(second) * 1_000_000_000) }

    private func requests(_ count: Int) -> CopyNumbers {
        var numbers = CopyNumbers()
        numbers[.requests] = UInt64(count)
        return numbers
    }

    @Test("what nodes count adds up, and a dead node's requests soon stop running")
    func sums() throws {
        var (here, there) = (AppStatistics(), AppStatistics())
        for second in 0...30 {
            let news = there.look(at: [.init(oak, requests(second * 7), underWay: 2, peak: 4)], at(second))
            here.hear(news, from: elm.node, at: at(second))
            _ = here.look(at: [.init(oak, requests(second * 3), underWay: 1)], at(second))
        }
        var total = try #require(here.totals[.whole("book")])
        #expect(total.underWay == 3 && total.rate == 10 && total.hour[.requests] == 300)
        for second in 31...45 { _ = here.look(at: [.init(oak, requests(90))], at(second)) }
        total = try #require(here.totals[oak])
        #expect(total.underWay == 0 && total.rate == 0 && total.hour[.requests] == 300)
        #expect(total.mostUnderWay == 4 && total.highestRate == 10)
        for minute in 1...62 { _ = here.look(at: [.init(oak, requests(90))], at(minute * 60)) }
        total = try #require(here.totals[oak])
        #expect(total.hour[.requests] == 0 && total.mostUnderWay == 0 && total.highestRate == 0)
    }

    @Test("an app is down while all of its copies are")
    func outages() {
        var statistics = AppStatistics()
        for second in 0..<40 {
            let readings: [AppStatistics.Reading] = [
                .init(oak, requests(0), isDown: second % 20 >= 10), .init(elm, requests(0), isDown: second >= 35),
                .init(.line(of: "book"), requests(0)),
            ]
            _ = statistics.look(at: readings, at(second))
        }
        let hours = [oak, elm, .whole("book")].compactMap { statistics.totals[$0]?.hour }
        #expect(hours.map { $0[.outages] } == [2, 1, 1])
        #expect(hours.map { $0[.downTime] } == [20_000_000, 5_000_000, 5_000_000])
    }
}
