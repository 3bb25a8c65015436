internal import ClusterState
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The settings that a node starts with: the stored ones of its cluster, and what has changed in its file since.
struct StartupSettings: Sendable {
    /// The valid file; the last good one if the current one has errors.
    let file: Configuration.LoadResult
    let store: SettingsStore
    let resolved: ResolvedConfiguration
    /// Whether `store` isn't from the disk.
    private var isNew = true

    /// Reads the stored settings, and writes nothing. Nil if the file is invalid and there is no last good one.
    init?(_ readResult: Configuration.LoadResult) {
        guard let file = readResult.effectiveFile(), let directory = file.configuration?.node.dataDirectory else {
            return nil
        }
        self.file = file
        let files = NodeFiles(directory: directory)
        var store: SettingsStore
        do {
            let stored = try files.loadSettings()
            isNew = stored == nil
            // A node that has run before but has no settings has been upgraded.
            store = stored ?? Self.firstStore(files.hasIdentity ? .upgrade : .firstFile, file)
        } catch {
            (store, isNew) = (Self.firstStore(.damaged, file), true)
        }
        store.startupProposal = SettingsProposal(changesIn: file, since: store, previous: file.lastValidFile() ?? file)
        self.store = store
        resolved = ResolvedConfiguration(file: file, values: store.orderedValues)
    }

    /// Saves a new store before the node gets its identity, so that the next start doesn't take it for an upgrade. A
    /// failure is not reported here: the node's first commit writes it again.
    func saveIfNew(in files: NodeFiles) {
        guard isNew else { return }
        try? Directory.create(files.directory)
        try? files.save(settings: store.encoded)
    }

    private static func firstStore(_ kind: SettingsStore.OfferKind, _ file: Configuration.LoadResult) -> SettingsStore {
        let baseline = FileBaseline(file.baselineValues, protectionHash: file.configuration?.privatePagesFingerprint)
        let files = file.configuration.map { SharedFiles.firstValues($0.https) } ?? [:]
        let values = file.nonDefaultClusterValues.merging(files) { $1 }
        return SettingsStore(kind, values: values, baseline: baseline, time: SettingsProposal.now)
    }
}

extension SettingsProposal {
    /// Proposes what has changed in a file since the node last read it; nil if nothing has.
    init?(changesIn file: Configuration.LoadResult, since store: SettingsStore, previous: Configuration.LoadResult) {
        let old = FileChanges.droppingFinishedRemovals(
            from: store.baseline.values, previous: previous, cluster: store.values)
        let changes = FileChanges(from: old, to: file, cluster: store.values)
        let baseline = FileBaseline(changes.baseline, protectionHash: file.configuration?.privatePagesFingerprint)
        guard baseline != store.baseline || !changes.edits.isEmpty else { return nil }
        self.init(changes.edits, source: .file, time: Self.now, baseline: baseline)
    }
}
