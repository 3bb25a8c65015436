internal import ClusterState
internal import Releases
internal import Wire

/// Decides when this node activates (starts serving) the target: the release that all nodes should serve next.
extension SiteReplication {
    /// How long to wait for a peer's first status.
    private static let firstStatusTimeout = Duration.seconds(2)
    /// How long to wait for a peer that makes no progress.
    private static let stallTimeout = Duration.seconds(10)
    /// The total time that a peer gets to fetch a release, before the size-dependent transfer time is added.
    private static let baseFetchTimeout = Duration.seconds(30)
    /// How often the timeouts are checked. A peer's status triggers a check anyway.
    private static let readinessPollInterval = Duration.milliseconds(500)

    /// Activates the target once all live peers have it or have timed out, or as soon as one peer serves it.
    mutating func activateIfReady(at now: Instant, into actions: inout [Action]) {
        guard let target, targetState == .ready, served != target.edition, activating == nil else { return }
        let isServedByPeer = compatiblePeers.contains { $0.status.served == target.edition }
        // A new number changes nothing for visitors, and shows the peers which node has the latest release.
        if !isServedByPeer, served.map({ mainOrder.isSame($0, target.edition) }) != true {
            let alive = peers.filter(\.value.member.isAlive)
            let lagging = alive.filter { !isCaughtUp($0.value, with: target.edition) }
            updateQuorum(ready: alive.count - lagging.count + 1, of: alive.count + 1, at: now)
            guard lagging.values.allSatisfy({ shouldStopWaiting($0, at: now) }) else {
                return scheduleReconcile(at: now.advanced(by: Self.readinessPollInterval))
            }
            for (node, peer) in lagging.sorted(by: { $0.key < $1.key }) where peer.status != nil {
                actions.append(.report(.leftBehind(node, target)))
            }
        }
        activating = target
        actions.append(.activate(target))
    }

    /// Repeats the activation that the node's previous identity has begun, whose completion may have been dropped.
    public mutating func inheritActivation(from previous: SiteReplication) {
        guard let release = previous.activating else { return }
        (target, targetState) = (release, .persisting)
    }

    /// Tracks since when a majority of the live nodes has had the target.
    private mutating func updateQuorum(ready: Int, of total: Int, at now: Instant) {
        quorumSince = ready * 2 > total ? quorumSince ?? now : nil
    }

    /// Whether a peer can serve this edition, or already serves a later one.
    private func isCaughtUp(_ peer: PeerReplica, with edition: Edition) -> Bool {
        guard let status = peer.status, replica.isCompatible(with: status.records.lineage) else { return false }
        return status.canServe(edition) || status.served.map { $0 > edition } ?? false
    }

    /// Whether to stop waiting for a peer that lacks the target.
    private func shouldStopWaiting(_ peer: PeerReplica, at now: Instant) -> Bool {
        guard let status = peer.status else { return peer.firstSeen.advanced(by: Self.firstStatusTimeout) <= now }
        // The peer first has to find out which cluster it is in.
        guard replica.isCompatible(with: status.records.lineage) else { return true }
        if case .stuck(let problem) = status.progress, problem != .unreachable { return true }
        if max(peer.lastProgressAt, targetSince).advanced(by: Self.stallTimeout) <= now { return true }
        let timeout = Self.baseFetchTimeout + (target?.maxTransferDuration ?? .zero)
        if targetSince.advanced(by: timeout) <= now { return true }
        // The peer is making progress. After the quorum, it gets as long again as the quorum took, at least
        // `stallTimeout`.
        guard let quorumSince else { return false }
        return quorumSince.advanced(by: max(Self.stallTimeout, targetSince.duration(to: quorumSince))) <= now
    }
}
