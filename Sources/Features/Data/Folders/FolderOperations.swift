internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Asks a node what it has of an app's folder.
struct GetFolderCopy: ControlOperation {
    typealias Output = FolderCopy

    static let signature = Signature.flat("folder-copy", output: ["copy"])

    var app: String

    var permissions: [Permission] { [.peers] }
}

/// Says which node's folder counts, while no node can tell by itself.
struct ChooseFolder: ControlOperation {
    typealias Output = ControlReply

    static let signature = Signature.flat("choose-folder")
    static let endpoints: [Endpoint<Output>] = [
        .action(.post, "/api/folders/{app}/choose/{node}", "Has an app go on with what this node has of its folder.")
    ]

    var app: String
    var node: String

    var permissions: [Permission] { [.data] }
}

/// Replaces an app's folder with one of its versions, and keeps what it had.
struct RestoreFolder: ControlOperation {
    typealias Output = ControlReply

    static let signature = Signature.flat("restore-folder")
    static let timeout = DataStream.replaceTimeout
    static let endpoints: [Endpoint<Output>] = [
        .action(.post, "/api/folders/{app}/versions/{id}/restore", "Has an app go back to this version of its folder.")
    ]

    var app: String
    var id: String

    var permissions: [Permission] { [.data] }
}

/// Deletes a version that a node keeps, or without `id` all copies of a folder that no app uses.
struct DeleteFolder: ControlOperation {
    typealias Output = ControlReply

    static let signature = Signature.flat("delete-folder")
    static let timeout = Duration.seconds(130)
    static let endpoints: [Endpoint<Output>] = [
        .action(.delete, "/api/folders/{app}", "Deletes all copies of a folder that no longer follows an app."),
        .action(.delete, "/api/folders/{app}/versions/{id}", "Deletes a version of a folder that a node keeps."),
    ]

    var app: String
    var id: String?
    /// True if the request must not be passed on. Nodes set this when they ask each other.
    var local: Bool?

    var permissions: [Permission] { [.data] + (local == true ? [.peers] : []) }
}

/// Executes the operations on folders.
struct FolderOperations: Sendable {
    let services: DataServices

    private var context: any FeatureContext { services.context }
    private var state: LatestValue<DataState> { services.state }

    var handlers: [OperationHandler] {
        [
            OperationHandler(GetFolderCopy.self) { try await copy(of: $0.app) },
            OperationHandler(ChooseFolder.self) { try await choose($0) },
            OperationHandler(RestoreFolder.self) { try await restore($0) },
            OperationHandler(DeleteFolder.self) { try await delete($0) },
        ]
    }

    private func isUnused(_ app: String) -> Bool {
        !DataHome(context).usedFolders.contains(app)
            && (context.node.records.folderNames + state.value.volumes).contains(app)
    }

    private func copy(of app: String) async throws -> FolderCopy {
        if let copy = state.value.folders[app]?.own { return copy }
        guard isUnused(app), (try? Configuration.App.parseName(.string(app))) != nil else {
            throw Refusal("this node hasn't looked yet")
        }
        guard FolderVolume.stored.contains(app) else { return FolderCopy() }
        guard state.value.hasEngines else { throw Refusal("this node hasn't looked yet") }
        return try await FolderVolume(app: app).list()
    }

    /// Returns the version that a download should have; without an ID, the latest.
    func download(_ id: String?, of app: String) async throws(Refusal) -> FolderVersion {
        guard isUnused(app), let own = context.node.view.node?.session.node else {
            return try version(id, in: try view(of: app), of: app)
        }
        var view = FolderView(node: own)
        do throws(Refusal) {
            try await EngineWakeup(services: services).wake(postgres: false) {
                let responses = await context.peers.broadcast(GetFolderCopy(app: app), timeout: .seconds(10)) {
                    $0.state.isPresent
                }
                for response in responses {
                    view.copies[response.member.id] = response.reply.flatMap(GetFolderCopy.output(of:))
                }
                return view.copies.count >= responses.count
            }
        } catch {
            // A node with an older version never answers.
            guard view.current != nil else { throw error }
        }
        let version = try version(id, in: view, of: app)
        if id == nil, case .snapshot(let snapshot) = version.name, !snapshot.isFinal {
            throw Refusal(
                "the Pi that last ran \(app) doesn't answer, and may have later changes. Switch it on. "
                    + "Or take the last snapshot: `sudo bramble folder download \(app) \(version.id)`")
        }
        return version
    }

    private func view(of app: String) throws(Refusal) -> FolderView {
        guard let view = state.value.folders[app]?.view else {
            throw Refusal(
                isUnused(app)
                    ? "no app uses this folder now. To change it, give an app of this name data = \"follow\" again"
                    : "no folder follows this app. `bramble folder list` shows the folders")
        }
        return view
    }

    private func version(_ id: String?, in view: FolderView, of app: String) throws(Refusal) -> FolderVersion {
        guard let version = id == nil ? view.current : view.versions.first(where: { $0.id == id }) else {
            throw Refusal("no Pi that is on has this version. `bramble folder list \(app)` shows them")
        }
        return version
    }

    private func choose(_ request: ChooseFolder) async throws -> ControlReply {
        let (view, members) = (try view(of: request.app), context.node.view.node?.members ?? [])
        guard let id = NodeID(try NodeLookup.find(request.node, among: members.map(NodeLookup.Candidate.init))),
            view.copies[id] != nil
        else { throw Refusal("that Pi doesn't answer. Nothing was changed") }
        if view.copies[id]?.isLocalTooLarge == true { throw Refusal(FolderReporter.tooLarge(request.app)) }
        guard let leases = services.leases(of: request.app), let keys = try? await leases.read() else {
            throw Refusal("too few Pis are on. `bramble folder list` says what to do. Nothing was changed")
        }
        var record = keys.record
        record.choice = "\(id)"
        if keys.lease == nil, state.value.folders[request.app]?.election == .pending {
            throw Refusal("the Pis are still choosing a folder. Try again in 15 seconds. Nothing was changed")
        }
        guard keys.lease == nil,
            [.ambiguous, .outdated, .impossible].contains(state.value.folders[request.app]?.election),
            try await leases.write(record, after: keys)
        else {
            throw Refusal(
                "the app has its folder already. `bramble folder restore` gives it another version. Nothing was changed"
            )
        }
        state.update { $0.folders[request.app]?.changes += 1 }
        return .success(
            "\(request.app) goes on with the folder on \(context.node.view.node?.name(of: id) ?? ""). The others are kept"
        )
    }

    private func restore(_ request: RestoreFolder) async throws(Refusal) -> ControlReply {
        let (app, version) = (request.app, try version(request.id, in: try view(of: request.app), of: request.app))
        guard let owner = try view(of: app).keys?.lease?.node else {
            throw Refusal("no Pi runs \(app) now. `bramble folder list` says why. Nothing was changed")
        }
        if let problem = await services.streams.replace(
            app, on: owner, with: .tar(app, version.name), from: version.node)
        {
            throw Refusal("the folder of \(app) isn't restored: \(problem)")
        }
        context.events.record(.app, "The folder of \(app) has gone back to version \(version.id).", level: .info)
        return .success("\(app) starts again with version \(version.id) of its folder. What it had before is kept")
    }

    private func delete(_ request: DeleteFolder) async throws -> ControlReply {
        guard let app = try? Configuration.App.parseName(.string(request.app)) else {
            throw Refusal("that is no app's name")
        }
        guard let id = request.id else { return try await deleteAll(of: app, isLocal: request.local == true) }
        let version = try version(id, in: try view(of: app), of: app)
        if case .snapshot = version.name {
            throw Refusal("that is a snapshot, which expires by itself. Nothing was changed")
        }
        guard version.node == context.node.view.node?.session.node else {
            guard request.local != true,
                let reply = try? await context.peers.send(
                    DeleteFolder(app: app, id: id, local: true), to: version.node, timeout: .seconds(125)
                ).get()
            else { throw Refusal("the Pi that keeps it doesn't answer") }
            guard reply.ok else { throw Refusal(TerminalText.escape(reply.error ?? "")) }
            return .success("Version \(version.id) of the folder of \(app) is deleted")
        }
        defer { state.update { $0.folders[app]?.changes += 1 } }
        do throws(DataFailure) { try await FolderVolume(app: app).call("drop", version.name, "wait") } catch {
            throw Refusal(error.reason)
        }
        return .success("Version \(version.id) of the folder of \(app) is deleted")
    }

    private func deleteAll(of app: String, isLocal: Bool) async throws -> ControlReply {
        guard !DataHome(context).usedFolders.contains(app) else {
            throw Refusal(
                "the folder still follows \(app). Remove the app or its setting `data` first. Nothing was changed")
        }
        guard !isLocal else {
            do throws(DataFailure) { try await FolderVolume(app: app).call("delete") } catch {
                throw Refusal(error.reason)
            }
            state.update { $0.volumes.removeAll { $0 == app } }
            return .success("deleted")
        }
        let names = context.node.records.folderNames
        guard names.contains(app) || state.value.volumes.contains(app) else {
            throw Refusal("no folder has this name. `bramble folder list` shows them")
        }
        let responses = await context.peers.broadcast(DeleteFolder(app: app, local: true), timeout: .seconds(125)) {
            !$0.info.isForgotten
        }
        await context.node.setValue(names.filter { $0 != app }, at: DataPlan.foldersKey)
        context.events.record(.app, "The folder of \(app) was deleted.", level: .info)
        let others = responses.filter { $0.reply?.ok != true }.map { TerminalText.escape($0.member.info.name) }
        return .success(
            "The folder of \(app) is deleted"
                + (others.isEmpty ? "" : ", but not on \(HumanFormat.list(others)). Run this again there later"))
    }
}
