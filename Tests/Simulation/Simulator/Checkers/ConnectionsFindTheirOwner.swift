import Balancing
import Wire

/// Checks how `SharePlan` routes client connections to a floating address, in clean partitions with one holder:
///
/// - A packet is forwarded at most once more than the largest plan has members.
/// - A new connection reaches a running, healthy host. An exception lasts at most `newBound`.
/// - Packets of an established connection reach its owner, the host that accepted it, as long as that runs, whoever
///   joins, dies or drains. An exception lasts at most `establishedBound`, the time for nodes to meet after a
///   partition.
struct ConnectionsFindTheirOwner: Checker {
    private struct Misrouted: Hashable, Sendable {
        let slot: Int
        /// The host that accepted the connection; nil for a new one.
        let owner: HostID?
    }

    private struct Connection: Sendable {
        let slot: Int
        let owner: HostID
        /// The owner's boot count when it accepted the connection.
        let bootCount: Int
    }

    let newBound: Duration
    let establishedBound: Duration
    /// A sample of the plan's hash slots, small enough to check after every change.
    private let sampledSlots = Array(stride(from: 0, to: SharePlan.slotCount, by: SharePlan.slotCount / 12))
    private var connections: [Connection] = []
    private var newTimer = ConditionTimer<Misrouted>()
    private var establishedTimer = ConditionTimer<Misrouted>()
    /// The slot owners of each host's latest plan.
    private var ownersCache: [HostID: (plan: SharePlan, owners: [Int])] = [:]
    var nextDeadline: Instant? { [newTimer.nextDeadline, establishedTimer.nextDeadline].compactMap { $0 }.min() }

    init(newBound: Duration, establishedBound: Duration) {
        (self.newBound, self.establishedBound) = (newBound, establishedBound)
    }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        guard let address = world.floatingAddresses.first else { return nil }
        connections.removeAll {
            world.processState(of: $0.owner) != .running || world.bootCount(of: $0.owner) != $0.bootCount
        }
        var (misroutedNew, misroutedEstablished): ([Misrouted], [Misrouted]) = ([], [])
        let maxHops = (world.hosts.compactMap { world.sharePlan(of: $0)?.members.count }.max() ?? 0) + 1
        for component in world.components where component.isCleanPartition {
            let holders = world.holders(of: address, in: component)
            // `OneActivePerPartition` checks the number of holders.
            guard holders.count == 1, let holder = holders.first, world.processState(of: holder) == .running else {
                continue
            }
            let hasHealthyHost = component.members.contains(where: world.isHealthy)
            for slot in sampledSlots {
                let (destination, hops) = route(to: slot, of: nil, from: holder, in: world)
                if hops > maxHops { return loopViolation(at: now, hops) }
                guard let destination, component.members.contains(destination),
                    world.isHealthy(destination) || !hasHealthyHost
                else {
                    misroutedNew.append(Misrouted(slot: slot, owner: nil))
                    continue
                }
                if !connections.contains(where: { $0.slot == slot && $0.owner == destination }) {
                    connections.append(
                        Connection(slot: slot, owner: destination, bootCount: world.bootCount(of: destination)))
                }
            }
            for connection in connections where component.members.contains(connection.owner) {
                let (destination, hops) = route(to: connection.slot, of: connection.owner, from: holder, in: world)
                if hops > maxHops { return loopViolation(at: now, hops) }
                if destination != connection.owner {
                    misroutedEstablished.append(Misrouted(slot: connection.slot, owner: connection.owner))
                }
            }
        }
        if let misrouted = newTimer.updateAndGetOverdue(misroutedNew, bound: newBound, at: now).first {
            return violation(at: now, "new connections in slot \(misrouted.slot) get nowhere for \(newBound)")
        }
        guard
            let misrouted = establishedTimer.updateAndGetOverdue(misroutedEstablished, bound: establishedBound, at: now)
                .first, let owner = misrouted.owner
        else {
            return nil
        }
        return violation(
            at: now, "what is for a connection in slot \(misrouted.slot) on \(owner) gets lost for \(establishedBound)")
    }

    private func loopViolation(at now: Instant, _ hops: Int) -> Violation {
        violation(at: now, "a packet was passed on \(hops) times")
    }

    /// Follows a packet from the holder, and returns the host that takes it (nil if it is lost) and the number of hops.
    /// `owner` is nil for a new connection.
    private mutating func route(
        to slot: Int, of owner: HostID?, from holder: HostID, in world: some WorldView
    ) -> (destination: HostID?, hops: Int) {
        var packet = SharePlan.Packet(slot: slot, opensConnection: owner == nil)
        var current = holder
        var hops = 0
        // Above the maximum TTL.
        while hops < 256 {
            let isRunning = world.processState(of: current) == .running
            // The kernel still accepts connections for a hung process.
            let socketState: SharePlan.SocketState =
                owner == current ? .established : world.processState(of: current) == .dead ? .closed : .listening
            guard let plan = world.sharePlan(of: current),
                let next = plan.nextHop(&packet, owners: slotOwners(in: plan, of: current), socketState: socketState)
            else { return (isRunning ? current : nil, hops) }
            hops += 1
            guard let host = next.address.ipv4.flatMap(HostID.init(ip:)), world.processState(of: host) != .off else {
                return (nil, hops)
            }
            current = host
        }
        return (nil, hops)
    }

    private mutating func slotOwners(in plan: SharePlan, of host: HostID) -> [Int] {
        if let cached = ownersCache[host], cached.plan == plan { return cached.owners }
        let computed = plan.slotOwners()
        ownersCache[host] = (plan, computed)
        return computed
    }
}
