internal import Releases
internal import Wire

/// When a node changes over to the release that is to be current.
extension SiteReplication {
    /// How long a member is waited for that has said nothing.
    private static let firstStatusTimeout = Duration.seconds(2)
    /// How long one is waited for that comes no further.
    private static let stallTimeout = Duration.seconds(10)
    /// How long a release may take at least.
    private static let baseFetchTimeout = Duration.seconds(30)
    /// How often is looked whether the others are ready: their word wakes this node anyway.
    private static let readinessPollInterval = Duration.milliseconds(500)

    /// Changes over once all who live have the goal, or one of them serves it already.
    mutating func activateIfReady(at now: Instant, into actions: inout [Action]) {
        guard let target, targetState == .ready, served != target.edition, activating == nil else { return }
        let isServedByPeer = compatiblePeers.contains { $0.standing.served == target.edition }
        if !isServedByPeer {
            let alive = peers.filter(\.value.member.isAlive)
            let late = alive.filter { !isCaughtUp($0.value, with: target.edition) }
            updateQuorum(ready: alive.count - late.count + 1, of: alive.count + 1, at: now)
            guard late.values.allSatisfy({ shouldStopWaiting($0, at: now) }) else {
                return scheduleReconcile(at: now.advanced(by: Self.readinessPollInterval))
            }
            for (node, peer) in late.sorted(by: { $0.key < $1.key }) where peer.status != nil {
                actions.append(.report(.leftBehind(node, target)))
            }
        }
        activating = target
        actions.append(.activate(target))
    }

    private mutating func updateQuorum(ready: Int, of total: Int, at now: Instant) {
        quorumSince = ready * 2 > total ? quorumSince ?? now : nil
    }

    /// Whether a member has the release, or a later one.
    private func isCaughtUp(_ peer: PeerReplica, with edition: Edition) -> Bool {
        guard let status = peer.status, lineage.relation(to: status.lineage) == .compatible else { return false }
        return status.canServe(edition) || status.served.map { $0 > edition } ?? false
    }

    /// Whether a member that lacks the goal is not waited for any longer.
    private func shouldStopWaiting(_ peer: PeerReplica, at now: Instant) -> Bool {
        guard let status = peer.status else { return peer.firstSeen.advanced(by: Self.firstStatusTimeout) <= now }
        // It will find out first which cluster it is in.
        guard lineage.relation(to: status.lineage) == .compatible else { return true }
        if case .stuck(let problem) = status.progress, problem != .unreachable { return true }
        if max(peer.lastProgressAt, targetSince).advanced(by: Self.stallTimeout) <= now { return true }
        let timeout = Self.baseFetchTimeout + (target?.maxTransferDuration ?? .zero)
        if targetSince.advanced(by: timeout) <= now { return true }
        // It comes further, but most others have waited for it as long as they took themselves.
        guard let ready = quorumSince else { return false }
        return ready.advanced(by: max(Self.stallTimeout, targetSince.duration(to: ready))) <= now
    }
}
