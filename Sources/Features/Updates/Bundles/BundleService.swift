internal import ControlAPI
internal import Dashboard
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Outside
internal import Releases
internal import Updates

/// Gets bundles onto this node: from the owner, from a URL, or from the nodes and homes that have them.
///
/// It runs on every node, also on those that aren't cards. A digest is a SHA-256 in 64 lowercase hexadecimal digits.
final class BundleService: Job {
    /// How long a server may send nothing.
    private static let idleTimeout = Duration.seconds(30)
    /// How long a download may take. That is enough for 250 MB at 100 kbit/s.
    private static let downloadTimeout = Duration.seconds(6 * 3600)
    private static let keepaliveInterval = Duration.seconds(5)

    private let context: any FeatureContext
    private let store: BundleStore
    private let peers: BundlePeers
    private let server: BundleServer
    private let helper = UpdateHelper()
    private let uploads = AsyncStream.makeStream(of: UnixChannel.self)

    init(_ context: any FeatureContext) {
        let hasReserve = UpdateHelper() != nil && !context.data.isDataInMemory
        let folder = BundleFolder(path: context.data.dataPath + "/updates", hasReserve: hasReserve) {
            context.data.freeSpaceAdvice()
        }
        (self.context, store, peers) = (context, BundleStore(folder), BundlePeers(context))
        server = BundleServer(folder, peers: peers)
        context.links.onRequest(BundleRequest.linkKind) { [server] in await server.respond(toHome: $1) }
    }

    func run() async {
        let streams = context.peers.streams
        streams?.setHandler(for: BundleRequest.service) { [self] request, send in
            try JSONCoding.encode(
                try await respond(to: JSONCoding.decode(BundleRequest.self, from: request), send: send))
        }
        defer { streams?.setHandler(for: BundleRequest.service, nil) }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.store.run() }
            for await channel in uploads.stream {
                group.addTask { await BundleCommandSession(service: self, channel: channel).run() }
            }
        }
    }

    // MARK: A new bundle

    var routes: [Route] { [UpdateRoutes.upload(to: self)] }

    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool {
        guard (try? JSONCoding.decode(BundleUpload.self, from: firstLine.utf8)) == BundleUpload() else { return false }
        uploads.continuation.yield(channel)
        return true
    }

    /// Stores and checks the bundle that `fill` writes, on a thread that may block. It is kept for an hour.
    func receive(progress: @escaping BundleProgress.Handler = { _ in }, fill: (BundleWriter) async throws -> Void)
        async throws(BundleError) -> CheckedBundle
    {
        try await check(try await store.add(progress: progress, fill: fill))
    }

    /// Downloads and checks a bundle. It is kept for an hour.
    /// - Parameter listed: What a feed says about the bundle.
    func download(
        _ url: String, listed: UpdateFeed.Bundle? = nil, progress: @escaping BundleProgress.Handler = { _ in }
    )
        async throws(BundleError) -> CheckedBundle
    {
        try await receive(progress: progress) { writer in
            try writer.expect(listed?.size)
            let client = OutsideHTTPClient.forDaemon(idleTimeout: Self.idleTimeout)
            var download = HTTPDownload(url, client: client, timeout: Self.downloadTimeout)
            do {
                while writer.size <= listed?.size ?? .max, let chunk = try await download.next() {
                    if chunk.offset == 0 {
                        try writer.restart()
                        try writer.expect(listed?.size ?? download.size.map { UInt64($0) })
                    }
                    try writer.append(chunk.bytes)
                }
            } catch let error as OutsideHTTPError {
                try Task.checkCancellation()
                throw BundleError(
                    .unavailable, "The bundle can't be downloaded: \(error). Check the URL, or try again later.")
            }
            guard let listed, writer.digest?.description != listed.sha256 else { return }
            throw BundleError(
                .unavailable,
                "The download isn't the bundle that update.json lists: its checksum differs. Try again later.")
        }
    }

    /// Reads the feed at `url`.
    func readFeed(_ url: String) async throws(BundleError) -> UpdateFeed {
        do {
            return try await UpdateFeed.read(url, client: .forDaemon(idleTimeout: Self.idleTimeout))
        } catch {
            throw BundleError(.unavailable, "The URL in update.from can't be read: \(error). Check that setting.")
        }
    }

    /// Gets and checks a bundle that a feed lists. It is only downloaded if no member and no linked home has it.
    func obtain(_ listed: UpdateFeed.Bundle, version: String, progress: @escaping BundleProgress.Handler = { _ in })
        async throws(BundleError) -> CheckedBundle
    {
        let bundle: CheckedBundle
        do throws(BundleError) {
            bundle = try await checked(listed.sha256, progress: progress)
        } catch {
            guard error.kind == .unavailable else { throw error }
            bundle = try await download(listed.url, listed: listed, progress: progress)
        }
        guard bundle.version == version, bundle.compatible == listed.compatible else {
            throw BundleError(
                .refused,
                "The bundle has version \(bundle.version) for \(bundle.compatible), unlike what update.json says.")
        }
        return bundle
    }

    /// Reads `[update] from` now, and gets and checks the bundle that the cards need.
    /// - Parameter retries: Whether the version may be a blocked one.
    func downloadLatest(retries: Bool = false, progress: @escaping BundleProgress.Handler = { _ in })
        async throws(BundleError) -> CheckedBundle
    {
        let snapshot = context.node.view
        let url = snapshot.configuration.update.feedURL
        guard !url.isEmpty else {
            throw BundleError(
                .failed,
                "update.from isn't set. Name the file or the URL of a bundle, or run `bramble config set update.from URL`."
            )
        }
        guard let policy = snapshot.node.map(FeedPolicy.init), !policy.systems.isEmpty else { throw .noCard }
        let (version, bundles) = try policy.offer(in: try await readFeed(url))
        if !retries, let reason = policy.blocked[version] {
            throw BundleError(.refused, "The latest version is \(version), and it is blocked. \(reason)")
        }
        guard let listed = bundles.first(where: { policy.isBehind(version, for: $0.compatible) }) else {
            throw BundleError(.refused, "The latest version is \(version), and no card that is running needs it.")
        }
        return try await obtain(listed, version: version.text, progress: progress)
    }

    /// Returns the result of a bundle's check: at once if it has just entered on this node, otherwise after fetching
    /// and checking it. It is kept for an hour.
    func checked(_ digest: String, progress: @escaping BundleProgress.Handler = { _ in }) async throws(BundleError)
        -> CheckedBundle
    {
        let digest = try Self.parse(digest)
        if let result = store.heldResult(of: digest) { return result }
        try await fetch(digest, asksWorker: true, progress: progress)
        store.hold(digest)
        return try await check(digest)
    }

    // MARK: The bundle of the target

    /// Whether this node has a complete bundle. It costs one `stat`.
    func has(_ digest: String) -> Bool { ObjectID(digest).flatMap(store.folder.size) != nil }

    /// Makes sure that this node has an intact copy of a bundle, from a member or else from a linked home.
    ///
    /// After an error of the kind `unavailable`, call it again later: it resumes. Pass the digest to `keep` first.
    func fetch(_ digest: String, progress: @escaping BundleProgress.Handler = { _ in }) async throws(BundleError) {
        try await fetch(try Self.parse(digest), asksWorker: true, progress: progress)
    }

    /// Keeps these bundles, and deletes the others in the background. Nothing is deleted before the first call.
    func keep(_ digests: Set<String>) { store.keep(digests) }

    private static func parse(_ digest: String) throws(BundleError) -> ObjectID {
        guard let id = ObjectID(digest) else { throw BundleError(.failed, "That is no SHA-256 of a bundle.") }
        return id
    }

    private func fetch(_ digest: ObjectID, asksWorker: Bool, progress: @escaping BundleProgress.Handler)
        async throws(BundleError)
    {
        try await store.complete(digest, progress: progress) { writer in
            var copier = BundleCopier(digest, into: writer)
            if try await copier.copy(from: await peers.members(having: digest)) { return }
            let homes = await peers.homes(having: digest)
            // The worker fetches for all, so that the bundle crosses the Internet once.
            let workerID = context.changes.worker.worker
            if asksWorker, !homes.isEmpty, let worker = peers.nodes.first(where: { $0.peer.node == workerID }) {
                _ = try await peers.send(BundleRequest(action: .fetch, digest: digest.description), to: worker) { _ in
                    // During a takeover, two nodes may each wait for the other.
                    guard context.changes.worker.worker != workerID else { return }
                    throw BundleError(.unavailable, "Another node has taken over the link to the other homes.")
                }
                if try await copier.copy(from: await peers.members(having: digest)) { return }
            }
            if try await copier.copy(from: homes) { return }
            try Task.checkCancellation()
            let problems = copier.problems.isEmpty ? ["No node that is running has the bundle."] : copier.problems
            throw BundleError(.unavailable, problems.prefix(3).joined(separator: " "))
        }
    }

    /// Has this node's update helper check a stored bundle, or that of a card if this node has none.
    private func check(_ digest: ObjectID) async throws(BundleError) -> CheckedBundle {
        do throws(BundleError) {
            let result = if let helper { try await check(digest, with: helper) } else { try await checkOnCard(digest) }
            store.hold(digest, result: result)
            return result
        } catch {
            // After another failure, the next try needs no download.
            if error.kind == .refused || error == .noCard { await store.reject(digest) }
            context.logger.notice("a bundle wasn't accepted: \(error)")
            throw error
        }
    }

    private func check(_ digest: ObjectID, with helper: UpdateHelper) async throws(BundleError) -> CheckedBundle {
        let size = try await BundleStore.onThread { store.folder.size(of: digest) ?? 0 }
        do {
            let info = try await helper.check(digest.description)
            return CheckedBundle(digest: "\(digest)", size: size, version: info.version, compatible: info.compatible)
        } catch {
            let reason = error.description.hasSuffix(".") ? error.description : error.description + "."
            throw error.isReported
                ? BundleError(.refused, "The bundle was refused: \(reason)")
                : BundleError(.failed, "The bundle can't be checked: \(reason)")
        }
    }

    private func checkOnCard(_ digest: ObjectID) async throws(BundleError) -> CheckedBundle {
        var failure = BundleError.noCard
        for node in peers.nodes {
            let trailer = try? await peers.send(BundleRequest(action: .check, digest: digest.description), to: node)
            if let result = trailer?.checked { return result }
            guard let error = trailer?.error else { continue }
            failure = BundleError(error.kind, "On \(node.name): \(LogLine.sanitize(error.description))")
            if error.kind == .refused { break }
        }
        throw Task.isCancelled ? .cancelled : failure
    }

    // MARK: Requests of members

    private func respond(to request: BundleRequest, send: PeerStreams.Sink) async throws -> BundleRequest.Trailer {
        if request.action == .read { return .init(size: try await server.read(request) { try await send($0[...]) }) }
        return try await withThrowingTaskGroup(of: BundleRequest.Trailer?.self) { group in
            defer { group.cancelAll() }
            group.addTask { await self.execute(request) }
            while true {
                group.addTask {
                    try await Task.sleep(for: Self.keepaliveInterval)
                    return nil
                }
                if case let trailer?? = try await group.next() { return trailer }
                try await send([0])
            }
        }
    }

    private func execute(_ request: BundleRequest) async -> BundleRequest.Trailer {
        do throws(BundleError) {
            if request.action == .check {
                return .init(checked: helper == nil ? nil : try await checked(request.digest))
            }
            let digest = try Self.parse(request.digest)
            store.hold(digest, result: store.heldResult(of: digest))
            try await fetch(digest, asksWorker: false) { _ in }
            return .init()
        } catch {
            return .init(error: error)
        }
    }
}
