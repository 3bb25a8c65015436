internal import ClusterState
internal import Membership
internal import NodeCore
internal import Wire

/// Decides when this node creates the cluster's certificate authority (CA), and when it records the CA's age.
///
/// The live node with the lowest ID does both. No node does while nodes are still pairing or syncing, because a joining
/// node discards its shared records.
struct ClusterCASchedule: Hashable, Sendable {
    /// The next step for this node.
    enum Step: Hashable, Sendable {
        /// Create a CA, because the cluster has none.
        case create
        /// Record the CA's age, as the number of age thresholds that it has passed.
        case recordAge(age: UInt8)
    }

    private struct ObservedCA: Hashable {
        let authority: [UInt8]
        let since: Instant
    }

    private var observed: ObservedCA?
    private var missingSince: Instant?

    /// How long the cluster must be without a CA before a node creates one.
    static let creationDelay = Duration.seconds(5)
    /// Partitioned nodes may each have created a CA. The CA that has passed more of these ages wins.
    static let ageThresholds = [Duration.seconds(600), .seconds(86400), .seconds(7 * 86400)]

    /// Updates the schedule from a snapshot, and returns the step that is due, if any.
    mutating func advance(_ node: NodeSnapshot, at now: Instant) -> Step? {
        advance(node.records.authority, isResponsible: node.isResponsibleForCA, at: now)
    }

    /// `authority` is the cluster's encoded CA; nil if it has none.
    mutating func advance(_ authority: [UInt8]?, isResponsible: Bool, at now: Instant) -> Step? {
        guard let authority else {
            observed = nil
            let since = missingSince ?? now
            missingSince = isResponsible ? since : nil
            return isResponsible && since.advanced(by: Self.creationDelay) <= now ? .create : nil
        }
        missingSince = nil
        let since = observed?.authority == authority ? observed?.since ?? now : now
        observed = ObservedCA(authority: authority, since: since)
        let age = Self.ageThresholds.count { since.advanced(by: $0) <= now }
        return isResponsible && age > 0 ? .recordAge(age: UInt8(age)) : nil
    }
}

extension NodeSnapshot {
    /// Whether keys, pairing and records have settled, and this is the live node with the lowest ID.
    fileprivate var isResponsibleForCA: Bool {
        keysAreConverged && pairing?.closesAt == nil && siteAccess != .awaitingPeers && !hasUnsyncedPeers
            && !hasLostRecords
            && members.filter { $0.state == .alive }.map(\.id).min() == session.node
    }
}
