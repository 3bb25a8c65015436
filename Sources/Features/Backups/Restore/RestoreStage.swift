internal import Backups
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Settings
internal import Synchronization

/// The first phase of a restore: this node reads and verifies a file, and keeps it until the user has decided.
///
/// The files go straight into the store, so what the node has already takes no space. Nothing refers to them, and a
/// restart forgets them. There is one staged file at a time.
final class RestoreStage: Sendable {
    /// A verified file.
    struct File: Sendable {
        let id = String(UInt64.random(in: .min ... .max), radix: 16)
        let cluster: SavedCluster
        /// Whether the restore must not lock the user out of the dashboard.
        let isFromDashboard: Bool
    }

    private let context: any FeatureContext
    /// `isBusy` is true while a file is read or restored.
    private let state = Mutex((file: File?.none, isBusy: false))
    private let stagedID = LatestValue<String?>(nil)

    private static let lifetime = Duration.seconds(3600)

    init(_ context: any FeatureContext) { self.context = context }

    /// Discards each file that nobody restores in time. Runs until the task is cancelled.
    func run() async {
        await stagedID.run(forEach: { $0 }) { id in
            while await sleepUnlessCancelled(Self.lifetime) { try? await self.discard(id) }
        }
    }

    /// Returns the staged file. `reserving` keeps it, and keeps other files out, until `release` is called.
    func file(_ id: String?, reserving: Bool = false) throws(RestoreFailure) -> File {
        try state.withLock { state throws(RestoreFailure) in
            guard let file = state.file, file.id == id else { throw Self.gone }
            guard !state.isBusy else { throw Self.busy }
            state.isBusy = reserving
            return file
        }
    }

    /// Ends a reservation, and deletes what nothing has used of the file if `discarding`.
    func release(discarding: Bool) async {
        if discarding { await removeFile() }
        state.withLock { $0.isBusy = false }
    }

    /// Deletes the staged file.
    func discard(_ id: String?) async throws(RestoreFailure) {
        _ = try file(id, reserving: true)
        await release(discarding: true)
    }

    /// Stages a backup or the tar of a data folder, and returns its ID. An empty `key` tries the cluster's own.
    func stage(_ input: RestoreInput, key: String, isFromDashboard: Bool) async throws(RestoreFailure) -> String {
        if let rule = context.homes.followerRule {
            throw RestoreFailure(.refused, rule.publishRefusal.prefix(1).uppercased() + rule.publishRefusal.dropFirst())
        }
        let hadFile = try state.withLock { state throws(RestoreFailure) in
            guard !state.isBusy else { throw Self.busy }
            state.isBusy = true
            return state.file != nil
        }
        if hadFile { await removeFile() }
        do {
            let (store, values) = (context.sites.store, await context.settings.store.values)
            let cluster = try await BlockingThread.run(name: "bramble-restore") {
                try await input.read(into: ObjectStager(store), of: store) { try Self.recoveryKey(key, values: values) }
            }
            let file = File(cluster: cluster, isFromDashboard: isFromDashboard)
            state.withLock { $0 = (file, false) }
            stagedID.publish(file.id)
            return file.id
        } catch {
            await release(discarding: true)
            var failure = RestoreFailure(reading: error)
            if key.isEmpty, failure.kind == .wrongKey { failure = Self.needsKey }
            context.logger.notice("a restore was refused: \(TerminalText.escape(failure.description))")
            throw failure
        }
    }

    /// This keeps every stored release. The routine collection would evict old ones if the file has filled the card.
    private func removeFile() async {
        state.withLock { $0.file.take() }?.cluster.objects.release()
        stagedID.publish(nil)
        guard !context.restoring.hasRunningDownloads else { return }
        let store = context.sites.store
        _ = try? await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) {
            try store.removeUnreferencedIfIdle(keeping: try store.releases)
        }
    }

    private static func recoveryKey(_ text: String, values: SettingValues) throws(RestoreFailure) -> RecoveryKey {
        if let key = text.isEmpty ? StoredRecoveryKey(values).key : RecoveryKey(parsing: text) { return key }
        throw text.isEmpty ? needsKey : RestoreFailure(.wrongKey, RecoveryKey.invalidMessage)
    }

    private static let needsKey = RestoreFailure(.needsKey, "This backup is encrypted, and needs its recovery key.")
    private static let busy = RestoreFailure(.refused, "This node is busy with another restore. Wait until it ends.")
    private static let gone = RestoreFailure(
        .refused, "This node no longer has the file: it keeps one, for an hour or until it restarts. Send it again.")
}
