internal import Wire

/// What etcd keeps about a folder, besides its lease.
struct FolderRecord: Codable, Hashable, Sendable {
    /// A takeover from a node that hadn't stopped the app.
    struct Loss: Codable, Hashable, Sendable {
        /// That node; nil if it isn't known.
        let node: String?
        let base: SnapshotID
        /// When it happened, in seconds since 1970.
        let time: UInt64
    }

    /// The last node that had the lease, and etcd's revision just before it got it.
    var owner: String?
    var revision = 0
    /// The oldest snapshot from which a node may start by itself.
    var floor: SnapshotID?
    /// The node whose copy counts, whatever it has. The owner of the cluster chooses it.
    var choice: String?
    var loss: Loss?
}

/// What a majority of etcd has confirmed about a folder.
struct FolderKeys: Equatable, Sendable {
    struct Lease: Equatable, Sendable {
        let node: NodeID
        let epoch: Epoch
        /// etcd's ID for it.
        let id: String
    }

    var lease: Lease?
    var record = FolderRecord()
    /// The revision of the record's last change; 0 if there is none. Each write compares it.
    var recordRevision = 0
    /// etcd's generation. Revisions start over in each.
    var generation = 1
    /// etcd's revision at the time of the read.
    var revision = 0

    /// Whether this is the epoch of the last lease.
    func isLast(_ epoch: Epoch) -> Bool {
        record.owner != nil && epoch.generation == generation && epoch.revision > record.revision
    }

    /// Whether a snapshot has all that the last owner has written.
    func endsWith(_ snapshot: SnapshotID) -> Bool { snapshot.isFinal && isLast(snapshot.epoch) }
}

/// What one node knows about a folder. etcd is read before the nodes are asked, so no answer is older than `keys`.
struct FolderView: Equatable, Sendable {
    /// Who should take a lease that is free.
    enum Election: Equatable {
        case node(NodeID)
        /// A node is about to report more, or the last owner's fence is about to expire.
        case pending
        /// Several nodes have a state folder of their own, or may have.
        case ambiguous
        /// No node that answers has a recent snapshot.
        case outdated
        /// No node that answers has a volume.
        case impossible
    }

    var node: NodeID
    /// Nil without a majority.
    var keys: FolderKeys?
    /// A lease that was last seen with its fence expired.
    var fenced: Epoch?
    /// The answers of the nodes, this one's too.
    var copies: [NodeID: FolderCopy] = [:]
    /// The nodes that should have a copy, the preferred owner first.
    var placed: [NodeID] = []
    /// Whether the cluster's records list the folder. They outlast etcd's generations, but not `bramble folder delete`.
    var exists = false
    /// Whether a node is present, but hasn't answered.
    var hasSilentNode = false
    var hasAbsentNode = false

    var own: FolderCopy { copies[node] ?? FolderCopy() }

    /// The copy of the lease's holder, once that has its live folder.
    var owner: FolderCopy? {
        keys?.lease.flatMap { lease in copies[lease.node].flatMap { $0.live == lease.epoch ? $0 : nil } }
    }

    /// Whether the last holder of the lease may still run the app.
    var lastOwnerMayRun: Bool {
        guard let keys, let node = keys.record.owner.flatMap({ NodeID($0) }) else { return false }
        // An answer may be from just before the app's start, so `isRunning` proves nothing.
        let hasStopped = copies[node].map { $0.live == nil } == true
        return !hasStopped && !hasFinalSnapshot && fenced.map(keys.isLast) != true
    }

    /// Whether a node with a volume has the final snapshot of the last lease. Nothing is newer than that.
    private var hasFinalSnapshot: Bool {
        copies.values.filter { $0.freeBytes != nil }.compactMap(\.newest).contains { keys?.endsWith($0) == true }
    }

    /// Whether this node should give the folder to another one.
    var shouldLeave: Bool { own.isLeaving || own.problem != nil || !placed.contains(node) }

    /// The other nodes that could take the folder over now.
    var successors: [FolderCopy] { candidates.filter { own.program == nil || $0.program == own.program } }

    /// The same, and those that still get the app's program.
    var candidates: [FolderCopy] {
        placed.filter { $0 != node }.compactMap { copies[$0] }.filter {
            $0.freeBytes != nil && !$0.isLeaving && $0.problem == nil
        }
    }

    /// Whether a node may start with its newest snapshot, or without one.
    func mayStart(_ node: NodeID) -> Bool {
        guard keys?.record.choice != "\(node)" else { return true }
        guard let newest = copies[node]?.newest else { return !exists && copies.values.allSatisfy { $0.newest == nil } }
        return keys?.record.floor.map { newest >= $0 } ?? true
    }

    /// Nodes with different views may elect different ones. etcd then grants the lease to only one.
    /// - Parameter waitsForPeers: Whether to wait for nodes that are silent, or have yet to seal their live folder.
    func election(waitsForPeers: Bool) -> Election {
        let able = copies.filter { $0.value.freeBytes != nil }
        if waitsForPeers, !hasFinalSnapshot, hasSilentNode || copies.values.contains(where: { $0.live != nil }) {
            return .pending
        }
        if let choice = keys?.record.choice.flatMap({ NodeID($0) }) {
            return able[choice]?.isLocalTooLarge == false ? .node(choice) : .outdated
        }
        if !exists, copies.values.allSatisfy({ $0.newest == nil }) {
            let used = copies.filter(\.value.hasLocal).keys
            if used.count > 1 || used.count == 1 && (hasAbsentNode || hasSilentNode) { return .ambiguous }
            if let only = used.first { return able[only]?.isLocalTooLarge == false ? .node(only) : .impossible }
        }
        let newest = able.values.compactMap(\.newest).max()
        func rank(_ node: NodeID, _ copy: FolderCopy) -> (Int, Int, Int, NodeID) {
            let isFit = !copy.isLeaving && copy.problem == nil && placed.contains(node)
            return (isFit ? 0 : 1, copy.program == nil ? 1 : 0, placed.firstIndex(of: node) ?? .max, node)
        }
        guard
            let best = able.filter({ $0.value.newest == newest }).min(by: {
                rank($0.key, $0.value) < rank($1.key, $1.value)
            })
        else { return .impossible }
        return mayStart(best.key) ? .node(best.key) : .outdated
    }
}
