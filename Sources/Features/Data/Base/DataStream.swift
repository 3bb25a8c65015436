internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Moves snapshots and tars between the helpers of any two nodes.
final class DataStream: Sendable {
    /// What a node is asked for. Its response ends with the reason of a failure, if there is one.
    indirect enum Request: Codable, Sendable {
        /// A btrfs stream.
        case snapshot(String, SnapshotID, parent: SnapshotID?)
        /// A tar of one version of an app's folder.
        case tar(String, FolderVersion.Name)
        /// The tar that a restore on that node has offered for an app.
        case offer(String)
        /// A tar of PostgreSQL's files in the generations that the node keeps.
        case keptDatabases
        /// Has an app's owner replace its folder with what a node responds. It has no output.
        case replace(String, with: Request, from: String)
    }

    private let context: any FeatureContext
    private let state: LatestValue<DataState>
    /// The paths of the offered tars, by app.
    private let offers = Mutex([String: String]())

    private static let service = "data"
    static let replaceTimeout = Duration.seconds(3600)
    /// A node that fetches from a dead owner should be back in time for the election.
    private static let idleTimeout = Duration.seconds(15)

    init(_ context: any FeatureContext, state: LatestValue<DataState>) { (self.context, self.state) = (context, state) }

    func serve() {
        context.peers.streams?.setHandler(for: Self.service) { request, send in
            let problem = try await self.respond(to: try JSONCoding.decode(Request.self, from: request), to: send)
            return Array((problem ?? "").utf8)
        }
    }

    /// Passes a node's response to `sink`. Returns why it is incomplete, as a clause. Only throws what `sink` throws, or
    /// on cancellation.
    func read(_ request: Request, from id: NodeID, to sink: PeerStreams.Sink) async throws -> String? {
        guard let node = context.node.view.node else { return "this node is starting" }
        if id == node.session.node { return try await respond(to: request, to: sink) }
        let unreachable = "\(node.name(of: id)) doesn't answer"
        guard let address = node.members.first(where: { $0.id == id })?.address, let streams = context.peers.streams
        else { return unreachable }
        let timeout = if case .replace = request { Self.replaceTimeout } else { Self.idleTimeout }
        do {
            let trailer = try await streams.read(
                Self.service, request: try JSONCoding.encode(request),
                from: Peer(node: id, address: ReleasePort.address(forGossip: address)), timeout: timeout, to: sink)
            return trailer.isEmpty ? nil : TerminalText.escape(String(decoding: trailer.prefix(400), as: UTF8.self))
        } catch is ControlCallError {
            try Task.checkCancellation()
            return unreachable
        }
    }

    /// Gives a node's response to a command of the local helper.
    func copy(_ request: Request, from node: NodeID, to command: String) async throws(DataFailure) {
        try await HelperStream.write(command) { try await self.read(request, from: node, to: $0) }
    }

    /// Replaces an app's folder with a file of this node. Returns why that has failed.
    func replace(_ app: String, on owner: NodeID, withFile path: String) async -> String? {
        offers.withLock { $0[app] = path }
        defer { offers.withLock { $0[app] = nil } }
        return await replace(app, on: owner, with: .offer(app), from: context.node.view.node?.session.node ?? owner)
    }

    /// Replaces an app's folder with what `source` responds. Returns why that has failed.
    func replace(_ app: String, on owner: NodeID, with request: Request, from source: NodeID) async -> String? {
        do { return try await read(.replace(app, with: request, from: "\(source)"), from: owner) { _ in } } catch {
            return "it was interrupted"
        }
    }

    private func respond(to request: Request, to sink: PeerStreams.Sink) async throws -> String? {
        switch request {
        case .snapshot(let app, let id, let parent):
            return try await HelperStream.read(try volume(app).command("send", id, parent), to: sink)
        case .tar(let app, let name):
            return try await HelperStream.read(try volume(app).command("pack", name), to: sink)
        case .keptDatabases:
            return try await HelperStream.read("pack " + state.value.keptGenerations.joined(separator: ","), to: sink)
        case .offer(let app):
            guard let path = offers.withLock({ $0[app] }) else { return "the restore has ended" }
            return try await HelperStream.read(file: path, to: sink)
        case .replace(let app, let source, let node):
            guard let node = NodeID(node) else { return "the request is malformed" }
            return await FolderReplacement(volume: try volume(app), context: context, state: state, streams: self)
                .run(with: source, from: node)
        }
    }

    private func volume(_ app: String) throws -> FolderVolume {
        FolderVolume(app: try Configuration.App.parseName(.string(app)))
    }
}
