internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Synchronization
internal import WebServer
internal import Wire

/// Takes in what programs send with a token: over HTTPS from anywhere, over HTTP from the local network. Who may is decided before
/// anything is sent; then a thread of its own sees to each upload.
final class UploadService: Service {
    private struct State {
        var isStopping = false
        var activeUploads = 0
        var authFailureLimiter = AuthFailureLimiter()
        /// Files that a list is going to name, and until when they are kept for it.
        var retained: [(files: PinnedFiles, until: Instant)] = []
    }

    private let store: ObjectStore
    private let site: ServedSite
    private let daemonState: DaemonState
    private let publish: PublishHandler
    private let logger: Logger
    private let state = Mutex(State())

    /// How long files are kept for their list.
    static let retentionTime = Duration.seconds(600)
    /// The archives whose files are kept at once.
    private static let maxRetainedUploads = 8
    /// How often is looked whether some of them have waited long enough.
    private static let cleanupInterval = Duration.seconds(60)
    /// A returning node hears within this time what has changed meanwhile, if the others answer at all.
    private static let recordSyncTimeout = Duration.seconds(3)

    /// `publish` is called on a thread that may wait.
    init(
        store: ObjectStore, site: ServedSite, daemonState: DaemonState, logger: Logger,
        publish: @escaping PublishHandler
    ) {
        (self.store, self.site, self.daemonState, self.logger, self.publish) = (
            store, site, daemonState, logger, publish
        )
    }

    /// Lets go of what nobody has asked for again. At the end, whoever is still sending is told so.
    func run() async throws {
        while (try? await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.cleanupInterval) }) != nil {
            let now = MonotonicClock.now()
            state.withLock { $0.retained.removeAll { $0.until <= now } }
        }
        state.withLock { $0.isStopping = true }
    }

    /// Whether the daemon is ending.
    var isStopping: Bool { state.withLock { $0.isStopping } }

    /// Decides on an upload, on an event loop.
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
        // It does not know either which tokens have been revoked.
        guard let node = snapshot.node, site.suspensionReason == nil else { return Self.notReady }
        let now = MonotonicClock.now()
        if let seconds = state.withLock({ $0.authFailureLimiter.retryAfter(for: address, at: now) }) {
            return .reject(
                UploadResponse(.tooManyRequests, "Too many wrong tokens. Try again in a minute.", retryAfter: seconds))
        }
        guard let secret = request.token else { return Self.noToken }
        let digest = TokenSecret.digest(of: secret)
        guard let token = Self.findToken(digest, in: node.site.tokens) else {
            if state.withLock({ $0.authFailureLimiter.recordFailure(address, at: now) }) {
                logger.notice("an upload from \(address) was refused: its token isn't valid")
            }
            return Self.invalidToken
        }
        if request.isMultipart { return Self.formNotSupported }
        // curl adds the name of the file to an address that ends in a slash.
        if let site = request.site,
            HostName(site) == nil || Self.archiveExtensions.contains(where: site.lowercased().hasSuffix)
        {
            return Self.invalidHost
        }
        // A token is for sites, and must not bring programs in.
        if let host = request.site.flatMap({ HostName($0) }), AppSite.app(of: host) != nil { return Self.invalidHost }
        if let length = request.contentLength, let freeBytes = Directory.freeBytes(in: store.path), length > freeBytes {
            return .reject(UploadErrorResponses.response(.store(.noSpace(path: store.path))))
        }
        guard state.withLock({ $0.activeUploads < PublishSocketServer.maxSessions }) else {
            return .reject(
                UploadResponse(
                    .unavailable, "Too many sites are being published right now. Try again in a minute.", retryAfter: 60
                ))
        }
        return .accept { [self] body in
            state.withLock { $0.activeUploads += 1 }
            let session = UploadSession(
                request: request, endpoint: endpoint, token: token, body: body, service: self, store: store,
                publish: publish,
                logger: logger)
            do throws(SystemError) {
                _ = try NamedThread(name: "bramble-upload") {
                    session.run()
                    self.uploadDidFinish()
                }
            } catch {
                uploadDidFinish()
                body.reply(UploadResponse(.unavailable, "\(error). Try again in a minute.", retryAfter: 60))
            }
        }
    }

    /// Whether a token is still valid when all has come. Where others have other records, it may have been revoked there.
    func isValid(_ token: UploadToken) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: Self.recordSyncTimeout)
        while daemonState.snapshot.node?.site.hasUnsyncedPeers ?? false, MonotonicClock.now() < deadline {
            usleep(20_000)
        }
        return daemonState.snapshot.node.map { Self.findToken(token.digest, in: $0.site.tokens) != nil } ?? false
    }

    /// Keeps files for the list that is going to name them.
    func retainFiles(_ files: PinnedFiles) {
        let until = MonotonicClock.now().advanced(by: Self.retentionTime)
        state.withLock { state in
            if state.retained.count >= Self.maxRetainedUploads { state.retained.removeFirst() }
            state.retained.append((files, until))
        }
    }

    /// Compares with all of them, so that the time tells nothing.
    private static func findToken(_ digest: [UInt8], in tokens: [UploadToken]) -> UploadToken? {
        tokens.reduce(nil) { found, token in TokenSecret.constantTimeEquals(token.digest, digest) ? token : found }
    }

    private func uploadDidFinish() { state.withLock { $0.activeUploads -= 1 } }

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
        UploadResponse(.unauthorized, "This token isn't valid. `bramble token list`, on a node, shows those that are."))
}
