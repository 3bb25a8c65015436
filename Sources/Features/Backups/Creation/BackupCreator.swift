internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Makes encrypted backups of the cluster, on any node. It is idle between backups.
final class BackupCreator: Sendable {
    /// Takes the next bytes of the file. It runs on the backup's own thread, and may block.
    typealias Sink = (ArraySlice<UInt8>) async throws -> Void

    let states: AppStateCollector
    private let context: any FeatureContext
    private let runningCount = Mutex(0)

    /// Enough for a nightly backup and a download. Each holds a manifest, and runs `age`.
    private static let maxRunning = 2

    init(_ context: any FeatureContext, recorder: CardStateRecorder) {
        (self.context, states) = (context, AppStateCollector(context: context, recorder: recorder))
    }

    /// Returns the node's state and the key. Throws if no backup can be made now.
    @discardableResult
    func checkReadiness() throws(BackupError) -> (node: NodeSnapshot, key: RecoveryKey) {
        if let reason = context.node.view.node?.lossRefusal { throw .failed(reason) }
        // A node that is behind without a release is blank, and its backups would displace the good ones.
        guard let node = context.node.view.node, node.hasCurrentSettings,
            node.siteAccess != .behind || node.site.served != nil
        else {
            throw .failed(
                "This node doesn't have the cluster's settings and sites yet. Try again in a moment, or on another node."
            )
        }
        guard let key = StoredRecoveryKey(node.settings.values).key else {
            throw .failed("The cluster has no recovery key yet. Make one with `sudo bramble backup key`, and save it.")
        }
        guard AgeProcess.isInstalled else { throw .failed(AgeProcess.missingMessage) }
        return (node, key)
    }

    /// Writes a backup to `sink`. Throws a `BackupError`, a `CancellationError`, or what `sink` throws.
    func create(to sink: Sink) async throws -> CreatedBackup {
        _ = await context.changes.node { $0.hasCaughtUp }
        let (node, key) = try checkReadiness()
        defer { runningCount.withLock { $0 -= 1 } }
        let count = runningCount.withLock { count in
            count += 1
            return count
        }
        guard count <= Self.maxRunning else {
            throw BackupError.failed("This node is making other backups. Try again when they're done.")
        }
        return try await BlockingThread.run(name: "bramble-backup") { try await write(node, key: key, to: sink) }
    }

    private func write(_ node: NodeSnapshot, key: RecoveryKey, to sink: Sink) async throws -> CreatedBackup {
        let configuration = context.node.view.configuration
        let (name, store) = (configuration.node.name, context.sites.store)
        let planner = BackupPlanner(node: node, nodeName: name, store: store)
        let hold = ReleaseHold(planner.releases, in: store)
        defer { hold.release() }
        var index = BackupIndex(
            time: UInt64(clamping: (WallClock.unixMilliseconds ?? 0) / 1000), program: Version.full, node: name)
        index.nodes = (node.members.map(\.info.name) + node.unseenPeers.map(\.name)).sorted()
        try planner.addSites(to: &index)
        let missingReleases = index.missing
        await addStates(of: configuration.programs, node, to: &index)
        let source = StoreBackupSource(
            store: store, states: states, jobs: context.jobs)
        // The survey may have revealed a loss. The other records must match the releases that were planned.
        var records = node.records
        for record in context.node.view.node?.records.all ?? []
        where record.name.hasPrefix(CardState.kind) || record.name.hasPrefix(StateBackups.kind) {
            records.merge(record)
        }
        let cluster = ClusterSnapshot(
            settings: node.settings, records: records, leaseIdentity: node.lease?.identity.seed)
        do {
            try BackupWriter.measure(&index, in: source)
            let age = try AgeProcess(.encrypt, identity: key.secret)
            var writer = BackupWriter(index: index, source: source)
            let summary = try await writer.write(cluster, settingsText: Self.text(of: node.settings)) { plain in
                try Task.checkCancellation()
                let encrypted = try age.process(plain)
                if !encrypted.isEmpty { try await sink(encrypted[...]) }
            }
            try await sink(age.finish()[...])
            let isSaved = StoredRecoveryKey(node.settings.values).isSaved
            return CreatedBackup(
                summary: summary, key: key, isKeySaved: isSaved, bytes: age.outputBytes,
                missingReleases: missingReleases)
        } catch let error as AgeProcess.Failure {
            throw BackupError(error)
        } catch let error as BackupWriter.CorruptObject {
            throw damage(to: error.entry.object, on: name)
        } catch let error as StoreBackupSource.UnreadableObject {
            throw damage(to: error.id, on: name)
        } catch let error as StoreError {
            throw BackupError.failed("\(name) can't read a release: \(error). Try again, or use another node.")
        }
    }

    private func addStates(of apps: [Configuration.App], _ node: NodeSnapshot, to index: inout BackupIndex) async {
        index.optedOut = apps.filter { !$0.savesState }.map(\.name).sorted()
        let included = Set(apps.filter(\.savesState).map(\.name))
        guard !included.isEmpty else { return }
        func entries(_ kind: SharedDataKind, _ make: (String, UInt64) -> BackupIndex.AppState) -> [BackupIndex
            .AppState]?
        {
            let sizes = context.jobs.sharedData(kind)?.sizes.filter { included.contains($0.key) } ?? [:]
            return sizes.isEmpty ? nil : sizes.sorted { $0.key < $1.key }.map(make)
        }
        index.databases = entries(.database) { .init(databaseOf: $0, bytes: $1) }
        index.folders = entries(.folder) { .init(folderOf: $0, bytes: $1) }
        let local = included.subtracting(index.folders?.map(\.app) ?? [])
        guard !local.isEmpty else { return }
        let survey = await states.survey(local, of: node)
        index.states = survey.states
        // Only a program that Bramble runs gets a state folder, which outlasts the program's removal.
        let hasProgram = node.site.hosts.contains { $0.site.flatMap(AppSite.app(of:)).map(local.contains) == true }
        if hasProgram || !survey.states.isEmpty { index.missing += survey.failures }
    }

    private func damage(to object: ObjectID, on node: String) -> BackupError {
        context.sites.reportCorruption(of: object)
        return .failed(
            "A file on the card of \(node) is damaged. The node gets it again from the others, if they have it. Try "
                + "again in a minute, or on another node.")
    }

    /// The cluster's settings as `bramble config show` prints them.
    private static func text(of settings: SettingsStore) -> String {
        let file = Configuration.parse("", file: "settings.toml", hostName: "backup")
        return SettingsEditor(file: file, oldestFirst: settings.orderedValues)
            .render(includingDefaults: false, includingNodeSettings: false) { _ in nil }
    }
}
