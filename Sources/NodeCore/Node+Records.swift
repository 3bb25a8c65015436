public import ClusterState
internal import Membership
internal import Publishing
public import Wire

/// The members that have not yet confirmed that they have this node's shared records.
public struct ReplicationProgress: Hashable, Sendable {
    /// The names of the members that have not confirmed, including those that are off.
    public let unconfirmed: [String]
    /// Whether a live member has yet to confirm, so that waiting can help.
    public let isPending: Bool

    /// Creates a value.
    public init(unconfirmed: [String], isPending: Bool) {
        (self.unconfirmed, self.isPending) = (unconfirmed, isPending)
    }
}

/// The shared records: tokens, drains, certificates and whatever else every node must have.
extension Node {
    /// This node's copy of the records.
    public var records: SharedRecords { site.records }

    /// Which members have the current records.
    public var replicationProgress: ReplicationProgress {
        let confirmed = site.replica.confirmedPeers
        let others = membership.members.filter { $0.id != session.node && !confirmed.contains($0.id) }
        return ReplicationProgress(
            unconfirmed: (others.map(\.info.name) + unseenPeers.map(\.name)).sorted(by: NameOrder.isBefore),
            isPending: others.contains { $0.state == .alive && $0.info.replicatesSite })
    }

    /// Changes shared records on every node.
    public mutating func updateRecords(at now: Instant, _ change: (inout RecordReplica) -> Void) -> [Action] {
        updateSite(at: now) { $0.updateRecords(at: now, change) }
    }
}
