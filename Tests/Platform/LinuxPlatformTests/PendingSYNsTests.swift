import Testing
import Wire

@testable import LinuxPlatform

struct PendingSYNsTests {
    let (second, third): (IPAddress, IPAddress)
    var pending = PendingSYNs()

    init() throws { (second, third) = (try #require(IPAddress("10.0.0.2")), try #require(IPAddress("10.0.0.3"))) }

    func segment(from port: UInt16) -> TCPSegment {
        TCPSegment(
            from: SocketAddress(ip: third, port: port), to: SocketAddress(ip: second, port: 80), sequence: 1,
            acknowledgment: 0)
    }

    @Test mutating func onlyTheUnansweredSYNsOfTheFailedNodeAreReplayedOnce() {
        let (lost, answered, elsewhere) = (segment(from: 1), segment(from: 2), segment(from: 3))
        pending.record(
            [.forwarded(lost, to: second), .forwarded(answered, to: second), .forwarded(elsewhere, to: third)],
            at: .zero)
        pending.record([.answered(answered)], at: .zero)
        #expect(pending.take(forwardedTo: [second]) == [lost])
        #expect(pending.take(forwardedTo: [second]).isEmpty)
        #expect(pending.take(forwardedTo: [third]) == [elsewhere])
    }

    @Test mutating func aSYNThatMayHaveBeenRetransmittedIsNotReplayed() {
        pending.record([.forwarded(segment(from: 1), to: second)], at: .zero)
        pending.record([.forwarded(segment(from: 2), to: second)], at: Instant.zero.advanced(by: PendingSYNs.maxAge))
        #expect(pending.take(forwardedTo: [second]) == [segment(from: 2)])
    }

    @Test mutating func anOverflowAlsoDropsTheSYNsThatAreReadAfterIt() {
        pending.record([.forwarded(segment(from: 1), to: second)], at: .zero)
        pending.record([.overflow, .forwarded(segment(from: 2), to: second)], at: .zero)
        #expect(pending.take(forwardedTo: [second]).isEmpty)
    }
}
