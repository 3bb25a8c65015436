internal import VRRP
internal import Wire

/// Decides when to move an address to a less loaded node, and remembers which nodes did not accept one.
struct AddressRebalancer: Sendable {
    /// When the pending move is due.
    private(set) var nextDeadline: Instant?
    /// Members that did not accept an address, with the end of their cooldown.
    private var cooldowns: [NodeID: Instant] = [:]

    /// How long the cluster must be stable before a move, so that flapping nodes do not move addresses.
    private static let stabilizationDelay = Duration.seconds(5)
    /// How long a node that did not accept an address is skipped. It probably has a fault.
    private static let rejectionCooldown = Duration.seconds(300)

    /// Restarts the stabilization delay after a change.
    mutating func resetTimer() { nextDeadline = nil }

    /// Starts the stabilization delay if needed, and returns true once it has elapsed. Called while a move is wanted.
    mutating func pollTimer(at now: Instant) -> Bool {
        let due = nextDeadline ?? now.advanced(by: Self.stabilizationDelay)
        nextDeadline = due <= now ? nil : due
        return due <= now
    }

    /// Records that `node` did not accept an offered address.
    mutating func recordRejection(by node: NodeID, at now: Instant) {
        cooldowns[node] = now.advanced(by: Self.rejectionCooldown)
    }

    /// Whether `node` may be offered an address, which means that it is not in cooldown.
    func canOffer(_ node: NodeID, at now: Instant) -> Bool { cooldowns[node].map { $0 <= now } ?? true }
}

/// Rebalancing of floating addresses.
///
/// A holder moves one address at a time to a node that holds at least two fewer, so a lone address never moves for
/// balance. A last-resort node or one with a bad link hands all its addresses to better ones, and a node on Wi-Fi to
/// wired ones.
extension Node {
    /// Moves at most one address, if a move is due. Called after every event.
    mutating func rebalanceAddresses(at now: Instant, into actions: inout [Action]) {
        if let move = nextMoveToCable(at: now) {
            startHandover(move.router, .rebalancing, onlyTo: move.successor, at: now, into: &actions)
        }
        guard configuration.live.mode == .sealed, !configuration.live.preempt, !isDraining, !isStopping,
            let move = isLastResort || hasLastingBadLink(at: now) ? nextEvacuation(at: now) : nextMove(at: now)
        else { return rebalancer.resetTimer() }
        guard rebalancer.pollTimer(at: now) else { return }
        startHandover(move.router, .rebalancing, onlyTo: move.successor, at: now, into: &actions)
    }

    /// The next address that is due to leave Wi-Fi, and its successor. Advertisement timers poll this, and unlike other
    /// moves it doesn't wait for unrelated members to be stable.
    private mutating func nextMoveToCable(at now: Instant) -> (router: Int, successor: NodeID)? {
        // With preemption, wired nodes take over by themselves after their delay.
        let isWanted =
            defersToCables && priority == CablePreference.wifiPriority && isHolder && !configuration.live.preempt
        var due = cablePreference.update(
            isWanted ? membershipView.candidates : [],
            spreadsAddresses: configuration.live.rebalancesAddresses && routers.count > 1, at: now)
        // Between two nodes, the fault is more likely at the wireless end.
        if !due.isEmpty, membershipView.presentPeers.count > 1 { due.removeAll(where: isSuppressed) }
        guard !due.isEmpty, routers.allSatisfy({ $0.handover == nil }),
            let held = routers.firstIndex(where: { $0.vrrp.state == .active })
        else { return nil }
        return routers[held].successors(in: membershipView)
            .first { due.contains($0.node) && rebalancer.canOffer($0.node, at: now) }.map { (held, $0.node) }
    }

    /// The next address to hand to a node of higher priority, and its successor; nil if there is none.
    private func nextEvacuation(at now: Instant) -> (router: Int, successor: NodeID)? {
        let held = routers.indices.first { routers[$0].vrrp.state == .active && routers[$0].handover == nil }
        let successors = held.map { routers[$0].successors(in: membershipView) } ?? []
        guard let held,
            let successor = successors.first(where: {
                $0.priority > priority && rebalancer.canOffer($0.node, at: now)
            })
        else { return nil }
        return (held, successor.node)
    }

    /// The next address to move and its successor; nil if the addresses are balanced or their holders are unsettled.
    private func nextMove(at now: Instant) -> (router: Int, successor: NodeID)? {
        guard configuration.live.rebalancesAddresses, routers.count > 1 else { return nil }
        let held = routers.indices.filter { routers[$0].vrrp.state == .active }
        guard held.count > 1, routers.allSatisfy({ $0.holder != nil && $0.handover == nil }) else { return nil }
        // Skip last-resort nodes, unless this node is one too: all nodes may be configured with that priority.
        let priorityThreshold = priority == Self.lastResortPriority ? 0 : Self.lastResortPriority
        let available = membershipView.candidates.filter {
            let wouldHandBack = !isOnWiFi && $0.isOnWiFi == true && $0.priority == CablePreference.wifiPriority
            return !wouldHandBack && !isSuppressed($0.node) && $0.priority > priorityThreshold
                && rebalancer.canOffer($0.node, at: now)
        }
        let loads = available.map { candidate in
            (node: candidate.node, count: routers.count { $0.holder == candidate.node })
        }
        guard let minLoad = loads.map(\.count).min(), held.count >= minLoad + 2 else { return nil }
        let leastLoaded = loads.filter { $0.count == minLoad }.map(\.node)
        let moves = held.flatMap { index in
            leastLoaded.map { (router: index, successor: $0, weight: routers[index].weight(of: $0)) }
        }
        return moves.max { $0.weight < $1.weight }.map { ($0.router, $0.successor) }
    }
}
