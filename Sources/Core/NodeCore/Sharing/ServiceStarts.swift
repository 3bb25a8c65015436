internal import Balancing
internal import Wire

/// Where and when each service last started to pass its check. This tells a service that has moved away from a failed node,
/// like the primary of a database, from one that several nodes have had all along.
struct ServiceStarts: Sendable {
    private var starts: [UInt16: (node: NodeID, at: Instant)] = [:]

    /// A node needs two failed checks to withdraw a service, so its last announcement may be this far out of date.
    private static let withdrawalDelay = Duration.seconds(1)

    /// Records the services that `members` have, and didn't have in the previous plan.
    mutating func record(_ members: [SharePlan.Member], after previous: SharePlan?, at now: Instant) {
        for member in members where !member.services.isEmpty {
            let earlier = previous?.members.first { $0.node == member.node }?.services ?? []
            for service in member.services where !earlier.contains(service) { starts[service] = (member.node, now) }
        }
    }

    /// Whether the service has started on another node since about the time when `node` was last heard.
    func hasMoved(_ service: UInt16, from node: NodeID, lastSeenAt: Instant) -> Bool {
        starts[service].map { $0.node != node && $0.at.advanced(by: Self.withdrawalDelay) >= lastSeenAt } ?? false
    }
}
