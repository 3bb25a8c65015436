internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// Gives backups a tar of each folder from one moment, and restores it. Any node can do that.
struct FolderDumper: Job, SharedDataAccess {
    let services: DataServices

    /// How long a move may hold up a backup, and a first start a restore.
    private static let maxWait = (dump: Duration.seconds(60), restore: Duration.seconds(600))

    var kind: SharedDataKind { .folder }

    var sizes: [String: UInt64] {
        let names = services.context.node.records.folderNames.filter(DataHome(services.context).usedFolders.contains)
        return Dictionary(names.map { ($0, services.state.value.folders[$0]?.view?.owner?.bytes ?? 0) }) { first, _ in
            first
        }
    }

    func dump(of app: String, to sink: (ArraySlice<UInt8>) async throws -> Void) async throws -> String? {
        guard let version = await view(of: app, within: Self.maxWait.dump)?.current else {
            try Task.checkCancellation()
            return "no Pi has it ready"
        }
        return try await services.streams.read(.tar(app, version.name), from: version.node, to: sink)
    }

    func restore(_ app: String, fromFile path: String) async -> String? {
        guard DataHome(services.context).usedFolders.contains(app) else {
            return "the settings don't let it follow the app in this home"
        }
        guard let owner = await view(of: app, within: Self.maxWait.restore)?.keys?.lease?.node else {
            return "no Pi has it ready. `bramble folder list` says why"
        }
        return await services.streams.replace(app, on: owner, withFile: path)
    }

    /// Waits until a node runs the app.
    private func view(of app: String, within timeout: Duration) async -> FolderView? {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        while MonotonicClock.now() < deadline {
            if let view = services.state.value.folders[app]?.view, view.owner?.isRunning == true { return view }
            guard await sleepUnlessCancelled(.milliseconds(250)) else { break }
        }
        return nil
    }
}
