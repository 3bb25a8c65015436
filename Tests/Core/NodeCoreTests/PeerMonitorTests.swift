import Testing
import Wire

@testable import NodeCore

@Suite("A new holder monitors a hung peer")
struct PeerMonitorTests {
    private let timing = PeerMonitor.Timing(interval: .milliseconds(20), gracePeriod: .milliseconds(50))
    private let peer = LifelinePeer(
        node: NodeID(high: 1, low: 1), address: SocketAddress(ip: .v4(0x0A00_0002), port: 7373))

    /// The verdict after two seconds about a peer that gossip has as dead, and whose kernel answers probes.
    private func verdict(ifLifelineConnectsAfter milliseconds: Int) -> FailedPeers {
        var monitor = PeerMonitor()
        monitor.expectMessage(from: peer, timing, at: .zero)
        for elapsed in 0..<2000 {
            let now = Instant.zero.advanced(by: .milliseconds(elapsed))
            for case .probe(let node) in monitor.advance(timing, at: now) {
                if elapsed < milliseconds {
                    monitor.recordProbeUnavailable(node, at: now)
                } else {
                    monitor.recordProbeAnswer(node)
                }
            }
            monitor.reconcile(at: now) { _ in .dead }
        }
        return monitor.failedPeers
    }

    @Test("it isn't lost because the lifeline is still connecting", arguments: [0, 5, 30, 90])
    func slowLifeline(_ milliseconds: Int) {
        let failed = verdict(ifLifelineConnectsAfter: milliseconds)
        #expect(failed.isHung(peer.node) && !failed.isLost(peer.node))
    }

    @Test("it is overdue only while a probe is in flight")
    func overdue() {
        var monitor = PeerMonitor()
        monitor.expectMessage(from: peer, timing, at: .zero)
        #expect(monitor.overduePeers.isEmpty)
        let now = Instant.zero.advanced(by: .seconds(1))
        #expect(monitor.advance(timing, at: now) == [.probe(peer.node)])
        #expect(monitor.overduePeers == [peer.node])
        var (answered, unprobed) = (monitor, monitor)
        answered.recordProbeAnswer(peer.node)
        unprobed.recordProbeUnavailable(peer.node, at: now)
        #expect(answered.overduePeers.isEmpty && unprobed.overduePeers.isEmpty)
    }

    @Test("without a lifeline, gossip decides")
    func noLifeline() {
        #expect(verdict(ifLifelineConnectsAfter: .max).isLost(peer.node))
    }
}
