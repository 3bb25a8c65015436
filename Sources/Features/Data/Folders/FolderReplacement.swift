internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Replaces the live folder on its owner, and keeps what it had. The controller then starts the app again.
struct FolderReplacement {
    let volume: FolderVolume
    let context: any FeatureContext
    let state: LatestValue<DataState>
    let streams: DataStream

    private var app: String { volume.app }

    /// Returns why it has failed, as a clause.
    func run(with source: DataStream.Request, from node: NodeID) async -> String? {
        var isBusy = false
        state.update { isBusy = !$0.staging.insert(app).inserted }
        guard !isBusy else { return "another restore of it is running" }
        defer { state.update { $0.staging.remove(app) } }
        do throws(DataFailure) {
            // A snapshot here keeps its owners, and takes no room.
            if case .tar(_, .snapshot(let id)) = source, node == context.node.view.node?.session.node {
                try await volume.call("stage", id)
            } else {
                try await streams.copy(source, from: node, to: volume.command("stage"))
            }
            try await exchange()
            return nil
        } catch {
            return error.reason
        }
    }

    private func exchange() async throws(DataFailure) {
        guard let settings = context.node.view.configuration.apps.first(where: { $0.name == app })?.folder else {
            throw DataFailure(reason: "its folder no longer follows it")
        }
        state.update {
            $0.folders[app]?.isReplacing = true
            $0.folders[app]?.role = .moving
        }
        defer {
            state.update {
                $0.folders[app]?.isReplacing = false
                $0.folders[app]?.changes += 1
            }
        }
        context.apps.recheck(app)
        await FolderExecutor.waitForRequests(to: app, context)
        guard let kept = try await volume.list().nextSnapshot(at: WallClock.uncheckedMilliseconds / 1000) else {
            throw DataFailure(reason: "it has just moved to another Pi")
        }
        try await volume.call("replace", kept, settings.maxBytes)
        // The other nodes need the new content at once.
        try await volume.call("snapshot", SnapshotID(epoch: kept.epoch, number: kept.number &+ 1, time: kept.time))
    }
}
