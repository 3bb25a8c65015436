internal import Membership
internal import Publishing
internal import Releases
internal import Settings

/// The shared records that a node starts with.
struct StartupRecords {
    /// The encoded state; nil for a node without one. Empty if only the active release is left of it.
    private(set) var bytes: [UInt8]?
    /// Nil unless the records were lost, now or in an earlier run, and aren't back yet.
    private(set) var loss: RecordLoss?

    /// Loads the records. A loss is saved before the node can write new ones.
    init(_ files: NodeFiles, store: ObjectStore) throws(NodeFilesError) {
        loss = try files.loadRecordLoss()
        do throws(NodeFilesError) { bytes = try files.loadSharedState() } catch {
            guard case .lost = error else { throw error }
            let history = (try? store.history) ?? []
            bytes = LegacyReleases.list(Array(history.prefix(1)), in: store).isEmpty ? nil : []
            guard loss == nil else { return }
            loss = RecordLoss(history: history, peers: files.loadPeers().map(\.id))
            try files.save(recordLoss: loss)
        }
    }
}
