internal import Releases
internal import Wire

/// When a node changes over to the release that is to be current.
extension SiteAgreement {
    /// How long a member is waited for that has said nothing.
    private static let silence = Duration.seconds(2)
    /// How long one is waited for that comes no further.
    private static let patience = Duration.seconds(10)
    /// How long a release may take at least.
    private static let leastTime = Duration.seconds(30)
    /// How often is looked whether the others are ready: their word wakes this node anyway.
    private static let step = Duration.milliseconds(500)

    /// Changes over once all who live have the goal, or one of them serves it already.
    mutating func changeOver(at now: Instant, into actions: inout [Action]) {
        guard let goal, stage == .ready, served != goal.edition, switchingTo == nil else { return }
        let isBegun = standings.contains { $0.standing.served == goal.edition }
        if !isBegun {
            let alive = peers.filter(\.value.member.isAlive)
            let late = alive.filter { !isDone($0.value, with: goal.edition) }
            noteMajority(ready: alive.count - late.count + 1, of: alive.count + 1, at: now)
            guard late.values.allSatisfy({ isGivenUp($0, at: now) }) else {
                return look(at: now.advanced(by: Self.step))
            }
            for (node, peer) in late.sorted(by: { $0.key < $1.key }) where peer.standing != nil {
                actions.append(.tell(.leftBehind(node, goal)))
            }
        }
        switchingTo = goal
        actions.append(.activate(goal))
    }

    private mutating func noteMajority(ready: Int, of all: Int, at now: Instant) {
        mostReadySince = ready * 2 > all ? mostReadySince ?? now : nil
    }

    /// Whether a member has the release, or a later one.
    private func isDone(_ peer: KnownNode, with edition: Edition) -> Bool {
        guard let standing = peer.standing, lineage.verdict(on: standing.lineage) == .same else { return false }
        return standing.has(edition) || standing.served.map { $0 > edition } ?? false
    }

    /// Whether a member that lacks the goal is not waited for any longer.
    private func isGivenUp(_ peer: KnownNode, at now: Instant) -> Bool {
        guard let standing = peer.standing else { return peer.since.advanced(by: Self.silence) <= now }
        // It will find out first which cluster it is in.
        guard lineage.verdict(on: standing.lineage) == .same else { return true }
        if case .stuck(let problem) = standing.progress, problem != .unreachable { return true }
        if max(peer.movedAt, goalSince).advanced(by: Self.patience) <= now { return true }
        let longest = Self.leastTime + (goal?.longestTransfer ?? .zero)
        if goalSince.advanced(by: longest) <= now { return true }
        // It comes further, but most others have waited for it as long as they took themselves.
        guard let ready = mostReadySince else { return false }
        return ready.advanced(by: max(Self.patience, goalSince.duration(to: ready))) <= now
    }
}
