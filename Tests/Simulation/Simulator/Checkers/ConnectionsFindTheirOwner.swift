import Balancing
import Wire

/// Visitors' connections to a floating address that all nodes answer for (`SharePlan`), in clear parts of the network that have one
/// holder:
///
/// - A packet is never passed on more often than a node knows others, and once more.
/// - A new connection gets to a host that runs and can serve, but for at most `beginning` after something has changed.
/// - What is for one that is under way gets to the host where it began, as long as that one runs, whoever joins, dies or is taken
///   out of service; but for at most `underWay`, the time in which nodes find each other after a split.
struct ConnectionsFindTheirOwner: Checker {
    private struct Lost: Hashable, Sendable {
        let slot: Int
        /// Where the connection began; nil for a new one.
        let owner: HostID?
    }

    private struct Connection: Sendable {
        let slot: Int
        let owner: HostID
        /// The run of the process that has it.
        let boots: Int
    }

    let beginning: Duration
    let underWay: Duration
    /// Few enough to be looked at whenever something changes.
    private let slots = Array(stride(from: 0, to: SharePlan.slotCount, by: SharePlan.slotCount / 12))
    private var connections: [Connection] = []
    private var new = Stopwatch<Lost>()
    private var old = Stopwatch<Lost>()
    /// The owners by the plan that each host had last.
    private var owners: [HostID: (plan: SharePlan, owners: [Int])] = [:]
    var nextDeadline: Instant? { [new.nextDeadline, old.nextDeadline].compactMap { $0 }.min() }

    init(beginning: Duration, underWay: Duration) { (self.beginning, self.underWay) = (beginning, underWay) }

    mutating func observe(_ world: some WorldView, at now: Instant) -> Violation? {
        guard let address = world.floatingAddresses.first else { return nil }
        connections.removeAll { world.process(of: $0.owner) != .running || world.boots(of: $0.owner) != $0.boots }
        var (lostNew, lostOld): ([Lost], [Lost]) = ([], [])
        let mostHops = (world.hosts.compactMap { world.sharePlan(of: $0)?.members.count }.max() ?? 0) + 1
        for component in world.components where component.isClear {
            let holders = world.holders(of: address, in: component)
            // What is promised of that, `OneActivePerPartition` says.
            guard holders.count == 1, let holder = holders.first, world.process(of: holder) == .running else {
                continue
            }
            let isAnyFit = component.members.contains(where: world.isHealthy)
            for slot in slots {
                let (end, hops) = way(to: slot, of: nil, from: holder, in: world)
                if hops > mostHops { return circle(at: now, hops) }
                guard let end, component.members.contains(end), world.isHealthy(end) || !isAnyFit else {
                    lostNew.append(Lost(slot: slot, owner: nil))
                    continue
                }
                if !connections.contains(where: { $0.slot == slot && $0.owner == end }) {
                    connections.append(Connection(slot: slot, owner: end, boots: world.boots(of: end)))
                }
            }
            for connection in connections where component.members.contains(connection.owner) {
                let (end, hops) = way(to: connection.slot, of: connection.owner, from: holder, in: world)
                if hops > mostHops { return circle(at: now, hops) }
                if end != connection.owner { lostOld.append(Lost(slot: connection.slot, owner: connection.owner)) }
            }
        }
        if let lost = new.overdue(lostNew, bound: beginning, at: now).first {
            return violation(at: now, "new connections in slot \(lost.slot) get nowhere for \(beginning)")
        }
        guard let lost = old.overdue(lostOld, bound: underWay, at: now).first, let owner = lost.owner else {
            return nil
        }
        return violation(at: now, "what is for a connection in slot \(lost.slot) on \(owner) gets lost for \(underWay)")
    }

    private func circle(at now: Instant, _ hops: Int) -> Violation {
        violation(at: now, "a packet was passed on \(hops) times")
    }

    /// Where a packet ends up, and how often it was passed on; nil if it gets lost on its way. `owner` has the connection.
    private mutating func way(
        to slot: Int, of owner: HostID?, from holder: HostID, in world: some WorldView
    ) -> (end: HostID?, hops: Int) {
        var packet = SharePlan.Packet(slot: slot, opensConnection: owner == nil)
        var place = holder
        var hops = 0
        // More than any packet lives.
        while hops < 256 {
            let isRunning = world.process(of: place) == .running
            // The kernel takes connections for a process that hangs.
            let standing: SharePlan.SocketState =
                owner == place ? .established : world.process(of: place) == .dead ? .closed : .listening
            guard let plan = world.sharePlan(of: place),
                let next = plan.nextHop(&packet, owners: owners(by: plan, of: place), socketState: standing)
            else { return (isRunning ? place : nil, hops) }
            hops += 1
            guard let host = next.address.ipv4.flatMap(HostID.init(knownAt:)), world.process(of: host) != .off else {
                return (nil, hops)
            }
            place = host
        }
        return (nil, hops)
    }

    private mutating func owners(by plan: SharePlan, of host: HostID) -> [Int] {
        if let known = owners[host], known.plan == plan { return known.owners }
        let found = plan.slotOwners()
        owners[host] = (plan, found)
        return found
    }
}
