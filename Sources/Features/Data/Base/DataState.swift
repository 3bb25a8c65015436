internal import Wire

/// What this node knows about the data. The tasks of `DataJob` write it, and reports read it.
struct DataState: Equatable, Sendable {
    /// What is about to stop.
    enum Departure { case daemon, machine }

    /// The plan in force. It outlasts its record, which a worker with an older version deletes.
    var plan: DataPlan?
    /// The latest answer of etcd; nil without a majority.
    var cluster: DataCluster?
    /// The last answer that there was, in this generation.
    var lastCluster: DataCluster?
    /// The node whose PostgreSQL takes writes, as far as this node can reach it.
    var primary: NodeID?
    /// Whether an app has a database, or a command needs an unused one. Otherwise only etcd runs.
    var runsPostgres = false
    /// Since when this node has had no primary, or without databases no majority.
    var searchingSince: Instant?
    var hasEngines = false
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
    var departure: Departure?
    /// When that ends if the node is still there.
    var departureEnd = Instant.zero
    var folders: [String: FolderState] = [:]
    /// The apps whose folder is being restored on this node.
    var staging: Set<String> = []
    /// The apps that had a volume on this node when their controller last ended.
    var volumes: [String] = []
    /// The kept generations that the owner has deleted, which `checkpoints` may still list.
    var discarded: Set<String> = []
    var wear = WearMeter()

    /// The other generations of which this node has PostgreSQL's data, oldest first.
    var keptGenerations: [String] {
        checkpoints.keys.filter { $0 != plan?.generation && !discarded.contains($0) }.sorted {
            ($0.count, $0) < ($1.count, $1)
        }
    }

    /// Whether a node has a folder, the primary or the only vote, and one of `others` can take it. A change of the
    /// primary counts, too.
    func hasMovableRole(on node: NodeID, others: [NodeID], at now: Instant) -> Bool {
        guard let cluster = lastCluster else { return false }
        if folders.values.contains(where: { $0.isMovable || $0.role == .moving }) { return true }
        if runsPostgres {
            guard departure != .daemon else { return false }
            guard let primary else { return searchingSince.map { $0.duration(to: now) < .seconds(15) } == true }
            if primary == node {
                return isSwitchingOver || others.contains { cluster.servers[$0]?.isStreaming == true }
            }
        }
        let placement = cluster.placement
        guard placement.copies.count == 2, placement.voters.contains(node) else { return false }
        return placement.anchor.map(others.contains) == true
    }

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
