internal import VRRP
internal import Wire

/// When an address is to move to a node that has less to do, and who did not want one.
struct AddressRebalancer: Sendable {
    /// When to look whether the addresses are well spread.
    private(set) var nextDeadline: Instant?
    /// The members that did not take an address, and until when they are not asked again.
    private var cooldowns: [NodeID: Instant] = [:]

    /// How long nothing must have changed, so that nodes that come and go don't set addresses in motion.
    private static let stabilizationDelay = Duration.seconds(5)
    /// How long a node that did not take an address is not asked again: something stands against it there.
    private static let rejectionCooldown = Duration.seconds(300)

    /// Something has changed: the time begins anew.
    mutating func resetTimer() { nextDeadline = nil }

    /// An address should move. Whether it is time: nothing has changed for a while.
    mutating func pollTimer(at now: Instant) -> Bool {
        let due = nextDeadline ?? now.advanced(by: Self.stabilizationDelay)
        nextDeadline = due <= now ? nil : due
        return due <= now
    }

    /// This node did not take the address that it was offered.
    mutating func recordRejection(by node: NodeID, at now: Instant) {
        cooldowns[node] = now.advanced(by: Self.rejectionCooldown)
    }

    /// Who may be given an address that others could have.
    func canOffer(_ node: NodeID, at now: Instant) -> Bool { cooldowns[node].map { $0 <= now } ?? true }
}

/// Several addresses are spread over the nodes: a holder of many hands one over to a node that holds two fewer at
/// least, and looks again. A single address never moves for that. And a node that has lost its data hands all that it holds to
/// those who have theirs.
extension Node {
    /// Called after every event: moves one address at most, when its time has come.
    mutating func rebalanceAddresses(at now: Instant, into actions: inout [Action]) {
        guard configuration.mode == .sealed, !configuration.preempt, !isDraining, !isStopping,
            let move = health.lacksData ? nextEvacuation(at: now) : nextMove(at: now)
        else { return rebalancer.resetTimer() }
        guard rebalancer.pollTimer(at: now) else { return }
        startHandover(move.router, .rebalancing, only: move.successor, at: now, into: &actions)
    }

    /// Which address a node without its data should give to whom.
    private func nextEvacuation(at now: Instant) -> (router: Int, successor: NodeID)? {
        let own = routers.indices.first { routers[$0].vrrp.state == .active && routers[$0].handover == nil }
        let successors = own.map { routers[$0].successors(in: membershipView) } ?? []
        guard let own,
            let successor = successors.first(where: {
                $0.priority > Self.lastResortPriority && rebalancer.canOffer($0.node, at: now)
            })
        else { return nil }
        return (own, successor.node)
    }

    /// Which address should go to whom; nil if all is well, or not known well enough.
    private func nextMove(at now: Instant) -> (router: Int, successor: NodeID)? {
        guard configuration.rebalancesAddresses, routers.count > 1 else { return nil }
        let own = routers.indices.filter { routers[$0].vrrp.state == .active }
        guard own.count > 1, routers.allSatisfy({ $0.holder != nil && $0.handover == nil }) else { return nil }
        // A last resort is spared, unless this node is one, too: all may be configured so.
        let priorityThreshold = priority == Self.lastResortPriority ? 0 : Self.lastResortPriority
        let available = membershipView.candidates.filter {
            $0.priority > priorityThreshold && rebalancer.canOffer($0.node, at: now)
        }
        let loads = available.map { candidate in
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
