internal import Backups
internal import ClusterState
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Gets the apps' state folders from all nodes, and gives this node's to the others.
///
/// A request is an app's name, or empty for the sizes of all folders. The response is the folder's tar.
struct AppStateCollector: Sendable {
    /// What a node says at the end of its response.
    private struct Trailer: Codable, Sendable {
        var sizes: [String: UInt64]?
        /// The apps whose folders have files. Older versions don't send it.
        var used: Set<String>?
        /// The IDs of those folders. A node that sends them has updated its own `CardState`.
        var folders: [String: String]?
        var changed: Bool?
        var problem: String?
    }

    /// The name of the service in `PeerStreams`.
    static let service = "app-state"
    /// How long a node may be silent: while it measures its folders, and while it waits for a pause and copies.
    private static let timeout = (survey: Duration.seconds(120), read: Duration.seconds(600))
    /// Enough for a release that fails and is rolled back, with the default start timeout.
    private static let lockTimeout = Duration.seconds(180)
    /// What `du` reports for an empty folder, depending on its version.
    private static let emptySizes: Set<UInt64> = [0, 4096]
    private static let maxProblemLength = 300

    let context: any FeatureContext
    let recorder: CardStateRecorder
    var helper = StorageHelper()

    /// Lists the state folders of these apps. `failures` has a sentence for each node that didn't tell.
    func survey(_ apps: Set<String>, of node: NodeSnapshot) async -> (
        states: [BackupIndex.AppState], failures: [String]
    ) {
        let members = node.members.sorted { ($0.info.name, $0.id) < ($1.info.name, $1.id) }
        let trailers = await members.concurrentMap(limit: PeerLimits.maxConcurrentRequests) { member in
            (try? await request("", from: member.id) { _ in }) ?? Trailer(problem: "the backup was cancelled")
        }
        var states: [BackupIndex.AppState] = []
        var failures = node.unseenPeers.map { (name: $0.name, problem: NodeRPCError.down.message(node: $0.name)) }
        for (member, trailer) in zip(members, trailers) {
            if let problem = trailer.problem { failures.append((member.info.name, problem)) }
            if let folders = trailer.folders {
                await waitForRecord(of: member.id, with: folders.filter { apps.contains($0.key) })
            } else if let sizes = trailer.sizes {
                let used = trailer.used ?? Set(sizes.filter { !Self.emptySizes.contains($0.value) }.keys)
                await record(CardState(name: member.info.name, apps: apps.intersection(used)), of: member.id)
            }
            states += apps.sorted().compactMap { app in
                trailer.sizes?[app].map { .init(app: app, node: member.info.name, nodeID: member.id, bytes: $0) }
            }
        }
        return (states, failures.map { "The state of the apps on \($0.name) is missing: \($0.problem)." })
    }

    /// Retention must know of a loss that the survey has just revealed.
    private func waitForRecord(of node: NodeID, with folders: [String: String]) async {
        let writer = context.node
        func isCurrent(_ records: SharedRecords) -> Bool { records[CardState.key(node)]?.folders ?? [:] == folders }
        guard !isCurrent(writer.records) else { return }
        await writer.update({ _ in }, until: isCurrent)
        await writer.waitForPeers()
    }

    /// Retention needs a current record, but an older node updates its own only now and then, or never.
    private func record(_ state: CardState?, of node: NodeID) async {
        let (writer, key) = (context.node, CardState.key(node))
        guard writer.records[key] != state else { return }
        await writer.update({ $0.write(state, to: key) }, until: { $0[key] == state })
    }

    /// Passes a state folder's tar to `sink`. Only throws what `sink` throws, or on cancellation.
    func read(_ state: BackupIndex.AppState, to sink: PeerStreams.Sink) async throws -> AppStateEnd {
        guard let node = NodeID(state.nodeID) else { return AppStateEnd(problem: "its node is unknown") }
        let trailer = try await request(state.app, from: node, to: sink)
        return AppStateEnd(hasChanged: trailer.changed == true, problem: trailer.problem)
    }

    /// Responds to a peer's request.
    func respond(to request: [UInt8], send: PeerStreams.Sink) async throws -> [UInt8] {
        try JSONCoding.encode(try await readLocal(String(decoding: request, as: UTF8.self), to: send))
    }

    private func request(_ app: String, from id: NodeID, to sink: PeerStreams.Sink) async throws -> Trailer {
        let node = context.node.view.node
        if id == node?.session.node { return try await readLocal(app, to: sink) }
        guard let member = node?.members.first(where: { $0.id == id }) else {
            return Trailer(problem: "that node has left the cluster")
        }
        func failure(_ error: NodeRPCError) -> Trailer { Trailer(problem: error.message(node: member.info.name)) }
        guard member.state.isPresent else { return failure(.down) }
        guard member.info.replicatesSite else { return failure(.olderVersion) }
        guard let address = member.address, let streams = context.peers.streams else {
            return failure(.unreachable)
        }
        let peer = Peer(node: id, address: ReleasePort.address(forGossip: address))
        do {
            let bytes = try await streams.read(
                Self.service, request: Array(app.utf8), from: peer,
                timeout: app.isEmpty ? Self.timeout.survey : Self.timeout.read, to: sink)
            guard var trailer = try? JSONCoding.decode(Trailer.self, from: bytes) else { return failure(.unreachable) }
            trailer.problem = trailer.problem.map {
                String(decoding: $0.utf8.prefix(Self.maxProblemLength), as: UTF8.self)
            }
            return trailer
        } catch let error as ControlCallError {
            try Task.checkCancellation()
            return failure(error == .unsupported ? .olderVersion : .unreachable)
        }
    }

    private func readLocal(_ app: String, to sink: PeerStreams.Sink) async throws -> Trailer {
        try await BlockingThread.run(name: "bramble-state") {
            do {
                guard !app.isEmpty else {
                    let (sizes, folders) = (try helper.stateSizes(), try await recorder.scan())
                    return Trailer(sizes: sizes, used: Set(folders.keys), folders: folders)
                }
                guard try helper.appsWithState().contains(app),
                    let pause = await context.jobs.first((any AppStateAccess).self)?.pause(
                        app, lockTimeout: Self.lockTimeout)
                else {
                    return try await copy(try helper.readState(of: app), to: sink)
                }
                return try await copy(app, during: pause, to: sink)
            } catch let error as SinkError {
                throw error.cause
            } catch {
                try Task.checkCancellation()
                return Trailer(problem: String("\(error)".prefix(Self.maxProblemLength)))
            }
        }
    }

    /// Keeps a failure of the destination, which may be a `StorageError` too, apart from one of the state folder.
    private struct SinkError: Error { let cause: any Error }

    /// Copies the folder of a frozen app. The pause ends when the helper has thawed the app, or at its limit.
    private func copy(_ app: String, during pause: any PausedApp, to sink: PeerStreams.Sink) async throws -> Trailer {
        let stream: StorageStream
        do { stream = try helper.readFrozenState(of: app, limit: pause.limit) } catch {
            pause.end()
            throw error
        }
        // Detached, because this thread blocks on the helper and on the destination.
        let timer = Task.detached {
            await pause.waitForLimit()
            stream.closeInput()
            pause.end()
        }
        defer { timer.cancel() }
        var isFirst = true
        return try await copy(stream) { bytes in
            var bytes = bytes
            if isFirst, bytes.popFirst() == StorageHelper.thawedMark { timer.cancel() }
            isFirst = false
            if !bytes.isEmpty { try await sink(bytes) }
        }
    }

    private func copy(_ stream: StorageStream, to sink: PeerStreams.Sink) async throws -> Trailer {
        try await withTaskCancellationHandler {
            while let bytes = try stream.read() {
                do { try await sink(bytes[...]) } catch { throw SinkError(cause: error) }
            }
            return Trailer(changed: stream.filesChanged)
        } onCancel: {
            stream.cancel()
        }
    }
}
