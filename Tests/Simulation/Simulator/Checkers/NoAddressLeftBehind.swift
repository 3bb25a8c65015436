import Wire

/// Checks that a hung or dead host loses its floating addresses within `bound`, and an unhealthy one within `handover`,
/// which allows time to find a successor.
struct NoAddressLeftBehind: Checker {
    private struct HeldAddress: Hashable, Sendable {
        let host: HostID
        let address: IPAddress
    }

    let bound: Duration
    let handover: Duration
    private var stoppedTimer = ConditionTimer<HeldAddress>()
    private var unhealthyTimer = ConditionTimer<HeldAddress>()
    var nextDeadline: Instant? { [stoppedTimer.nextDeadline, unhealthyTimer.nextDeadline].compactMap { $0 }.min() }

    init(bound: Duration, handover: Duration? = nil) {
        self.bound = bound
        self.handover = handover ?? bound
    }

    /// A host without its records holds the address until it knows a serving peer, so that a linked home can reach it.
    private func mayHold(_ host: HostID, in world: some WorldView) -> Bool {
        guard world.site(of: host).hasLostRecords else { return world.isHealthy(host) }
        let peers = world.components.first { $0.isCleanPartition && $0.members.contains(host) }?.members ?? []
        return !peers.contains {
            world.isHealthy($0) && world.site(of: $0).isServing && world.clusterView(of: host).contains($0.description)
        }
    }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        func heldAddresses(on hosts: [HostID]) -> [HeldAddress] {
            hosts.flatMap { host in
                world.floatingAddresses.filter { world.holds(host, $0) }.map { HeldAddress(host: host, address: $0) }
            }
        }
        let stopped = world.hosts.filter { world.processState(of: $0) != .running }
        let stoppedOrUnhealthy = world.hosts.filter {
            world.processState(of: $0) != .running || !mayHold($0, in: world)
        }
        let overdueOnStopped = stoppedTimer.updateAndGetOverdue(heldAddresses(on: stopped), bound: bound, at: now)
        let overdueOnUnhealthy = unhealthyTimer.updateAndGetOverdue(
            heldAddresses(on: stoppedOrUnhealthy), bound: handover, at: now)
        guard let first = overdueOnStopped.first ?? overdueOnUnhealthy.first else { return nil }
        let state = overdueOnStopped.isEmpty ? "not healthy" : "\(world.processState(of: first.host))"
        return violation(
            at: now,
            "\(first.address) is still on \(first.host), which is \(state), after \(overdueOnStopped.isEmpty ? handover : bound)"
        )
    }
}
