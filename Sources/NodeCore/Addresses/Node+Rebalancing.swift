internal import VRRP
internal import Wire

/// When an address is to move to a node that has less to do, and who did not want one.
struct Spread: Sendable {
    /// When to look whether the addresses are well spread.
    private(set) var nextAt: Instant?
    /// The members that did not take an address, and until when they are not asked again.
    private var unwilling: [NodeID: Instant] = [:]

    /// How long nothing must have changed, so that nodes that come and go don't set addresses in motion.
    private static let calm = Duration.seconds(5)
    /// How long a node that did not take an address is not asked again: something stands against it there.
    private static let unwillingFor = Duration.seconds(300)

    /// Something has changed: the time begins anew.
    mutating func disturb() { nextAt = nil }

    /// An address should move. Whether it is time: nothing has changed for a while.
    mutating func isDue(at now: Instant) -> Bool {
        let due = nextAt ?? now.advanced(by: Self.calm)
        nextAt = due <= now ? nil : due
        return due <= now
    }

    /// This node did not take the address that it was offered.
    mutating func refused(by node: NodeID, at now: Instant) { unwilling[node] = now.advanced(by: Self.unwillingFor) }

    /// Who may be given an address that others could have.
    func isWilling(_ node: NodeID, at now: Instant) -> Bool { unwilling[node].map { $0 <= now } ?? true }
}

/// Several addresses are spread over the nodes: a holder of many hands one over to a node that holds two fewer at
/// least, and looks again. A single address never moves for that. And a node that has lost its data hands all that it holds to
/// those who have theirs.
extension Node {
    /// Called after every event: moves one address at most, when its time has come.
    mutating func considerSpread(at now: Instant, into actions: inout [Action]) {
        guard configuration.mode == .sealed, !configuration.preempt, !isDraining, !isStopping,
            let move = health.lacksData ? relief(at: now) : nextMove(at: now)
        else { return spread.disturb() }
        guard spread.isDue(at: now) else { return }
        beginHandover(move.router, .spreading, only: move.successor, at: now, into: &actions)
    }

    /// Which address a node without its data should give to whom.
    private func relief(at now: Instant) -> (router: Int, successor: NodeID)? {
        let own = routers.indices.first { routers[$0].router.state == .active && routers[$0].handover == nil }
        let successors = own.map { routers[$0].successors(in: company) } ?? []
        guard let own,
            let successor = successors.first(where: {
                $0.priority > Self.lastResort && spread.isWilling($0.node, at: now)
            })
        else { return nil }
        return (own, successor.node)
    }

    /// Which address should go to whom; nil if all is well, or not known well enough.
    private func nextMove(at now: Instant) -> (router: Int, successor: NodeID)? {
        guard configuration.spread, routers.count > 1 else { return nil }
        let own = routers.indices.filter { routers[$0].router.state == .active }
        guard own.count > 1, routers.allSatisfy({ $0.holder != nil && $0.handover == nil }) else { return nil }
        // A last resort is spared, unless this node is one, too: all may be configured so.
        let spared = priority == Self.lastResort ? 0 : Self.lastResort
        let willing = company.candidates.filter { $0.priority > spared && spread.isWilling($0.node, at: now) }
        let loads = willing.map { candidate in
            (node: candidate.node, count: routers.count { $0.holder == candidate.node })
        }
        guard let least = loads.map(\.count).min(), own.count >= least + 2 else { return nil }
        let idle = loads.filter { $0.count == least }.map(\.node)
        let moves = own.flatMap { index in
            idle.map { (router: index, successor: $0, weight: routers[index].weight(of: $0)) }
        }
        return moves.max { $0.weight < $1.weight }.map { ($0.router, $0.successor) }
    }
}
