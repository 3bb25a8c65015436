/// What one node has of an app's folder.
struct FolderCopy: Codable, Hashable, Sendable {
    /// The epoch of the folder that the app writes to; nil if this node has none.
    var live: Epoch?
    /// The size of that folder.
    var bytes: UInt64?
    /// The snapshots from which the owners of that folder have started.
    var lineage: [SnapshotID] = []
    /// The whole snapshots, oldest first.
    var snapshots: [SnapshotID] = []
    /// The folders with changes that the app has gone on without. Only the owner of the cluster deletes them.
    var kept: [SnapshotID] = []
    /// Whether the node's own state folder has files.
    var hasLocal = false
    /// The size of that folder while the node has no snapshot, and whether that exceeds the limit.
    var localBytes: UInt64?
    var isLocalTooLarge = false
    /// The room in the volume; nil if the node has none, or can't read it.
    var freeBytes: UInt64?
    /// The size of the volume, which lags behind the setting if the card has no room.
    var volumeBytes: UInt64 = 0
    /// The release of the app that it would start; nil for none.
    var program: String?
    /// Whether the app has the folder.
    var isRunning = false
    /// Whether the node is drained, or about to stop.
    var isLeaving = false
    /// Why its last step has failed.
    var problem: String?

    /// Whether snapshots have to make room. The folder may take about half of the volume. After a failure, all of that may be needed.
    var needsRoom: Bool { freeBytes.map { $0 < volumeBytes / (problem == nil ? 5 : 2) } == true }

    var newest: SnapshotID? { snapshots.last }

    /// Whether the live folder descends from a snapshot.
    func continues(_ snapshot: SnapshotID) -> Bool {
        snapshot.epoch == live || lineage.contains { $0.epoch == snapshot.epoch && $0 >= snapshot }
    }

    /// Returns the name of the live folder's next snapshot.
    func nextSnapshot(at time: UInt64, isFinal: Bool = false) -> SnapshotID? {
        live.map { live in
            let last = (snapshots + kept).filter { $0.epoch == live }.max()
            return SnapshotID(epoch: live, number: (last?.number ?? 0) &+ 1, time: time, isFinal: isFinal)
        }
    }

    /// The snapshots that are no longer needed, oldest first. The last 5 stay, and the last one of each of 24 hours
    /// and 7 days. Only hours and days with a change count, so an idle app keeps its history.
    var expired: [SnapshotID] {
        var wanted = Set(snapshots.suffix(5))
        for (seconds, count) in [(UInt64(3600), 24), (86400, 7)] {
            wanted.formUnion(Dictionary(snapshots.map { ($0.time / seconds, $0) }) { $1 }.values.sorted().suffix(count))
        }
        return snapshots.filter { !wanted.contains($0) }
    }
}
