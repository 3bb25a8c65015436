internal import Backups
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Writes this node's `CardState`, and keeps requested changes of a state folder from counting as a loss.
final class CardStateRecorder: Sendable {
    private let context: any FeatureContext
    /// Counts the requested changes. A scan that overlaps one isn't recorded.
    private let changes = Mutex((begun: 0, ended: 0))

    init(_ context: any FeatureContext) { self.context = context }

    /// Scans the state folders and updates the records. Returns the IDs of those with files, by app.
    func scan() async throws -> [String: String] {
        let ended = changes.withLock { $0.ended }
        let folders = try await BlockingThread.run(name: "bramble-state") { try StorageHelper().stateFolders() }
        let snapshot = context.node.view
        guard let node = snapshot.node, node.hasCurrentSettings else { return folders.used }
        let (id, name) = (node.session.node, snapshot.configuration.node.name)
        let apps = Set(snapshot.configuration.programs.filter(\.hasCardState).map(\.name))
        let present = Set(node.members.filter(\.state.isPresent).map(\.id))
        let lossID = NodeID(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max))
        changes.withLock { changes in
            guard changes.begun == ended else { return }
            update { $0.observe(folders, of: apps, on: id, name: name, present: present, lossID: lossID) }
        }
        return folders.used
    }

    /// Runs a blocking call of the helper that replaces or deletes an app's folder.
    func changeFolder(of app: String, _ change: @escaping @Sendable () throws -> Void) async throws {
        do {
            changes.withLock { $0.begun += 1 }
            defer { changes.withLock { $0.ended += 1 } }
            if let id = context.node.view.node?.session.node { update { $0.expectChange(of: app, on: id) } }
            try await BlockingThread.run(name: "bramble-state") { try change() }
        }
        _ = try? await scan()
    }

    /// Changes the records on the node thread.
    func update(_ change: @escaping @Sendable (inout CardRecords) -> Void) {
        context.changes.post { CardRecords.update(&$0, change) }
    }
}

extension Configuration.App {
    /// Whether each card has its own saved state. A folder that follows is on several.
    var hasCardState: Bool { savesState && folder == nil }
}
