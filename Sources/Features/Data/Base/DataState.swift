internal import Wire

/// What this node knows about the data. The tasks of `DataJob` write it, and reports read it.
struct DataState: Equatable, Sendable {
    /// The plan in force. It outlasts its record, which a worker with an older version deletes.
    var plan: DataPlan?
    /// The latest answer of etcd; nil without a majority.
    var cluster: DataCluster?
    /// The last answer that there was, in this generation.
    var lastCluster: DataCluster?
    /// The node whose PostgreSQL takes writes, as far as this node can reach it.
    var primary: NodeID?
    /// When this node last had no primary, or started to look for one.
    var searchingSince: Instant?
    /// Whether this node has the engines and the room to keep a copy.
    var isReady = false
    /// The position of the last checkpoint, for each generation of which this node has PostgreSQL's data.
    var checkpoints: [String: UInt64] = [:]
    /// Whether the primary is here, and should move so that this node can restart its engines.
    var awaitsHandover = false
    /// Whether this node has asked its Patroni to give up the primary, and has yet to see that.
    var isSwitchingOver = false
    /// Why this node can't do its part, by the task that has failed.
    var problems: [String: String] = [:]

    /// Takes a plan from the record or from the disk, unless it is an earlier generation of the current one.
    mutating func adopt(_ other: DataPlan?) {
        guard let other, other.secret != plan?.secret || other.number >= plan?.number ?? 0 else { return }
        plan = other
    }

    /// Whether there has been no primary for longer than a failover takes, or half of that without a majority.
    func isStuck(at now: Instant) -> Bool {
        searchingSince.map { $0.duration(to: now) > .seconds(cluster == nil ? 20 : 45) } == true
    }
}
