public import ClusterState
internal import Membership
internal import Publishing
public import Wire

/// The shared records: tokens, drains, certificates and whatever else every node must have.
extension Node {
    /// This node's copy of the records.
    public var records: SharedRecords { site.records }

    /// Which records each known node has, in force and on its disk.
    public var replicationProgress: ReplicationProgress {
        let members = membership.members.map { member in
            var summary = member.id == session.node ? site.recordSummary : site.replica.summary(of: member.id)
            if let digest = summary?.digest, summary?.storage == nil {
                // An older version writes at once, but doesn't report the result.
                let isSound = Set(records.hardwareProblems(of: member.id)).isDisjoint(with: [.cardFull, .cardFailing])
                summary?.storage = RecordStorage(digest: isSound ? digest : 0)
            }
            return ReplicationProgress.Replica(
                name: member.info.name, isRunning: member.state == .alive && member.info.replicatesSite,
                summary: summary)
        }
        return ReplicationProgress(
            digest: records.digest, isActivating: site.isActivatingOwnRelease,
            replicas: members + unseenPeers.map { .init(name: $0.name, isRunning: false, summary: nil) })
    }

    /// Sets the wall clock, in milliseconds since 1970. It only orders concurrent changes, so it may be wrong.
    public mutating func setWallClock(_ milliseconds: UInt64) {
        settings.clock.milliseconds = milliseconds
        site.clock = settings.clock
    }

    /// Changes shared records on every node.
    public mutating func updateRecords(at now: Instant, _ change: (inout RecordReplica) -> Void) -> [Action] {
        updateSite(at: now) { $0.updateRecords(at: now, change) }
    }
}
