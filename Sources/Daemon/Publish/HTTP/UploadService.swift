internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import HTTPCore
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Accepts site uploads with a bearer token: over HTTPS from anywhere, over HTTP from the local network. A request is
/// authorized before its body is read, and each upload then runs on its own thread.
final class UploadService: Service {
    private struct State {
        var isStopping = false
        var activeUploads = 0
        var authFailureLimiter = AuthFailureLimiter()
        /// Uploaded files that are kept for a file list that is yet to come, with their expiry time.
        var retained: [(files: PinnedFiles, until: Instant)] = []
    }

    /// There is no slot or no thread for another upload.
    struct Busy: Error { let response: UploadResponse }

    let store: ObjectStore
    let publish: PublishHandler
    let parts = UploadPartStore()
    private let site: ServedSite
    private let daemonState: DaemonState
    private let logger: Logger
    private let state = Mutex(State())

    /// How long uploaded files are kept for their file list.
    static let retentionTime = Duration.seconds(600)
    /// The number of uploads whose files are retained at the same time.
    private static let maxRetainedUploads = 8
    /// The interval at which expired files are released.
    private static let cleanupInterval = Duration.seconds(60)
    /// How long to wait for a rejoining node to sync its records. That is enough if the other nodes respond at all.
    private static let recordSyncTimeout = Duration.seconds(3)

    /// Creates the service. `publish` is called on the upload's thread and may block.
    init(
        store: ObjectStore, site: ServedSite, daemonState: DaemonState, logger: Logger,
        publish: @escaping PublishHandler
    ) {
        (self.store, self.site, self.daemonState, self.logger, self.publish) = (
            store, site, daemonState, logger, publish
        )
    }

    /// Periodically releases expired files. On shutdown, uploads in progress get an error response.
    func run() async throws {
        while (try? await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.cleanupInterval) }) != nil {
            let now = MonotonicClock.now()
            state.withLock { $0.retained.removeAll { $0.until <= now } }
            parts.removeExpired(at: now)
        }
        state.withLock { $0.isStopping = true }
    }

    /// Whether the daemon is shutting down.
    var isStopping: Bool { state.withLock { $0.isStopping } }

    /// Whether this node has caught up with its cluster, and can take uploads.
    var isReady: Bool { !isStopping && daemonState.snapshot.node != nil && site.suspensionReason == nil }

    /// The limit for all parts of an upload together, in bytes.
    var maxUploadSize: Int { daemonState.snapshot.configuration.http.limits.maxUploadSize }

    /// The paths that need a password.
    var privatePaths: [String] { daemonState.snapshot.configuration.protect.map(\.path) }

    /// Returns the release that an upload for this host replaces; nil is the main site.
    func liveRelease(of host: HostName?) -> ReleaseID? {
        let report = daemonState.snapshot.node?.site
        guard host == nil else { return report?.currentEdition(of: host)?.release }
        return report?.target?.edition.release ?? site.release
    }

    /// Whether a pseudo host is that of an app with a container image.
    func hasImage(_ host: String?) -> Bool {
        let app = host.flatMap { HostName($0) }.flatMap(AppSite.app)
        return daemonState.snapshot.configuration.programs.contains { $0.name == app && $0.container.isEnabled }
    }

    func translator(of host: HostName?) -> NetlifyImport { NetlifyImport(of: host, in: store, daemonState) }

    /// Accepts or rejects an upload, based on its request head. Called on an event loop.
    func decide(_ request: UploadRequest) -> UploadDecision {
        let decision = evaluate(request)
        guard case .reject(let response) = decision else { return decision }
        return .reject(UploadErrorResponses.response(response, to: request))
    }

    private func evaluate(_ request: UploadRequest) -> UploadDecision {
        let snapshot = daemonState.snapshot
        let client = request.client
        guard client.isConfidential || snapshot.trustedClients.mayPublish(client),
            let address = client.forwardedAddress ?? client.address
        else { return .reject(UploadErrorResponses.insecureConnection(request)) }
        guard let endpoint = UploadEndpoint(path: request.path) else { return .reject(UploadEndpoint.notFoundResponse) }
        if isStopping { return .reject(UploadErrorResponses.shuttingDown) }
        // A node that is behind may also not know which tokens have been revoked.
        guard let node = snapshot.node, site.suspensionReason == nil else { return Self.notReady }
        let now = MonotonicClock.now()
        if let seconds = state.withLock({ $0.authFailureLimiter.retryAfter(for: address, at: now) }) {
            return .reject(
                UploadResponse(.tooManyRequests, "Too many wrong tokens. Try again in a minute.", retryAfter: seconds))
        }
        guard let secret = request.token else { return Self.noToken }
        let digest = TokenSecret.digest(of: secret)
        guard let token = TokenSecret.find(digest, in: node.records.tokens) else {
            if state.withLock({ $0.authFailureLimiter.recordFailure(address, at: now) }) {
                logger.notice("an upload from \(address) was refused: its token isn't valid")
            }
            return Self.invalidToken
        }
        if request.isMultipart { return Self.formNotSupported }
        // curl appends the file name to a URL that ends in a slash.
        if let site = request.site,
            HostName(site) == nil || Self.archiveExtensions.contains(where: site.lowercased().hasSuffix)
        {
            return Self.invalidHost
        }
        // A token for sites must never publish an app's program.
        if let host = request.site.flatMap({ HostName($0) }), AppSite.app(of: host) != nil { return Self.invalidHost }
        if let app = request.app {
            let apps = snapshot.appSupervisor?.statuses(of: node, at: now) ?? []
            if let refusal = UploadErrorResponses.refusal(ofApp: app, scope: token.scope, among: apps) {
                return .reject(refusal)
            }
        } else if token.scope != .sites, token.scope != .site(request.site.flatMap({ HostName($0) })) {
            return .reject(UploadErrorResponses.outOfScope(token.scope))
        }
        let sender = UploadPartStore.sender(of: request, token: token.name)
        if let part = request.part, parts.files(before: part, from: sender) == nil {
            return .reject(UploadPartStore.partsMissing)
        }
        if let length = request.contentLength, let freeBytes = Directory.freeBytes(in: store.path), length > freeBytes {
            parts.removeAll()
            return .reject(UploadErrorResponses.response(.store(.noSpace(path: store.path))))
        }
        guard state.withLock({ $0.activeUploads < PublishSocketServer.maxSessions }) else { return .reject(Self.busy) }
        return .accept { [self] body in
            // The slot is taken only here, because the server may still reject an accepted upload. Another one may have
            // taken the last slot since the check above.
            let upload = TokenUpload(
                request: request, endpoint: endpoint, token: token, body: body, service: self, logger: logger)
            do throws(Busy) { _ = try startThread { upload.run() } } catch {
                body.reply(UploadErrorResponses.response(error.response, to: request))
            }
        }
    }

    /// Runs an upload on a thread of its own, in one of the slots for concurrent uploads.
    func startThread<Value: Sendable>(_ upload: @escaping @Sendable () -> Value) throws(Busy) -> NamedThread<Value> {
        guard takeUploadSlot() else { throw Busy(response: Self.busy) }
        do throws(SystemError) {
            return try NamedThread(name: "bramble-upload") {
                defer { self.uploadDidFinish() }
                return upload()
            }
        } catch {
            uploadDidFinish()
            throw Busy(response: UploadResponse(.unavailable, "\(error). Try again in a minute.", retryAfter: 60))
        }
    }

    /// Checks a token again after the upload. Waits briefly for missing records first, because another node may have
    /// revoked the token.
    func isValid(_ token: UploadToken) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: Self.recordSyncTimeout)
        while daemonState.snapshot.node?.hasUnsyncedPeers ?? false, MonotonicClock.now() < deadline {
            usleep(20_000)
        }
        return daemonState.snapshot.node.map { TokenSecret.find(token.digest, in: $0.records.tokens) != nil } ?? false
    }

    /// Protects uploaded files from garbage collection until their file list arrives.
    func retainFiles(_ files: PinnedFiles) {
        let until = MonotonicClock.now().advanced(by: Self.retentionTime)
        state.withLock { state in
            if state.retained.count >= Self.maxRetainedUploads { state.retained.removeFirst() }
            state.retained.append((files, until))
        }
    }

    /// Reserves one of the slots for concurrent uploads. Returns false if none is free.
    private func takeUploadSlot() -> Bool {
        state.withLock { state in
            guard state.activeUploads < PublishSocketServer.maxSessions else { return false }
            state.activeUploads += 1
            return true
        }
    }

    private func uploadDidFinish() { state.withLock { $0.activeUploads -= 1 } }

    private static let busy = UploadResponse(
        .unavailable, "Too many sites are being published right now. Try again in a minute.", retryAfter: 60)
    private static let notReady = UploadDecision.reject(
        UploadResponse(
            .unavailable, "This node isn't ready yet. Try again in a few seconds, or send your site to another node.",
            retryAfter: 5))
    private static let noToken = UploadDecision.reject(
        UploadResponse(
            .unauthorized,
            "To publish here, you need a token. Make one on a node with `bramble token new --name laptop`, and send it in the header "
                + "\"Authorization: Bearer TOKEN\"."))
    private static let formNotSupported = UploadDecision.reject(
        UploadResponse(
            .unprocessable,
            "This is a form with a file in it. Send the file itself, for example with `curl -T site.zip`."))
    private static let archiveExtensions = [".tar", ".tgz", ".gz", ".bz2", ".xz", ".zst", ".zip"]
    private static let invalidHost = UploadDecision.reject(
        UploadResponse(
            .unprocessable,
            "Write the name of a host at the end of the address, such as blog.example.org, without a slash after it. Nothing was published."
        ))
    private static let invalidToken = UploadDecision.reject(
        UploadResponse(.unauthorized, "This token isn't valid. `bramble token list`, on a node, shows the valid ones."))
}
