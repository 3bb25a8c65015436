import Testing
import Wire

@testable import Membership

@Suite("A link's delay and loss are estimated from pings")
struct LinkEstimatorTests {
    /// The quality after pings every 200 ms, given each one's round trip in milliseconds; nil for a lost one.
    private func quality(after count: Int, _ roundTrip: (Int) -> Int?) -> LinkQuality {
        var events: [(time: Int, sequence: UInt32, isAck: Bool)] = []
        for index in 0..<count {
            events.append((index * 200, UInt32(index), false))
            if let delay = roundTrip(index) { events.append((index * 200 + delay, UInt32(index), true)) }
        }
        var link = LinkEstimator()
        for event in events.sorted(by: { ($0.time, $0.sequence) < ($1.time, $1.sequence) }) {
            let now = Instant.zero.advanced(by: .milliseconds(event.time))
            if event.isAck { link.recordAck(event.sequence, at: now) } else { link.recordPing(event.sequence, at: now) }
        }
        return link.quality
    }

    @Test("a slow start, a stall and an outage leave a cable clean")
    func singleFaults() {
        #expect(quality(after: 2) { $0 == 0 ? 90 : 1 } == LinkQuality())
        #expect(quality(after: 30) { $0 < 10 ? 1 : 6000 - $0 * 200 } == LinkQuality())
        #expect(quality(after: 60) { (10..<59).contains($0) ? nil : 1 } == LinkQuality())
    }

    @Test("the delay follows the round trips up and down, and late answers are no loss")
    func delay() {
        #expect(quality(after: 40) { $0 < 32 ? 1 : 40 }.delay == .milliseconds(80))
        #expect(quality(after: 40) { $0 < 32 ? 40 : 1 }.delay == .zero)
        let late = quality(after: 200) { 1001 - $0 % 5 * 200 }
        #expect(late.delay == .milliseconds(400) && late.loss == 0 && !late.isLossy)
    }

    @Test("a death is the link's outage, unless the member hung or restarted", arguments: ["cut", "hang", "restart"])
    func death(_ cause: String) {
        var link = LinkEstimator()
        let (death, later) = (Instant.zero.advanced(by: .seconds(1)), Instant.zero.advanced(by: .seconds(5)))
        link.recordPing(1, at: .zero)
        link.recordDeath(at: death)
        if cause == "hang" { link.recordAck(1, at: later) }
        if cause == "restart" { link.resetLoss() }
        link.recordPing(2, at: later)
        link.recordAck(2, at: later)
        #expect(link.quality.lastOutageAt == (cause == "cut" ? death : nil))
    }

    @Test("recurring loss is reported until a whole window has none")
    func loss() {
        func roundTrip(_ index: Int) -> Int? { index < 128 && index % 8 == 0 ? nil : 1 }
        #expect(quality(after: 128, roundTrip).loss == 0.125)
        #expect([50, 60, 240, 260].map { quality(after: $0, roundTrip).isLossy } == [false, true, true, false])
    }

    @Test("loss that has come back is reported until four windows have none")
    func relapse() {
        func roundTrip(_ index: Int) -> Int? { index < 528 && index % 400 < 128 && index % 8 == 0 ? nil : 1 }
        #expect([400, 528, 1020, 1040].map { quality(after: $0, roundTrip).isLossy } == [false, true, true, false])
    }
}
