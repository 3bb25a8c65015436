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
final class UploadDesk: Service {
    private struct State {
        var isEnding = false
        var visits = 0
        var guesses = GuessLimit()
        /// Files that a list is going to name, and until when they are kept for it.
        var held: [(files: HeldFiles, until: Instant)] = []
    }

    private let store: ObjectStore
    private let site: ServedSite
    private let facts: Facts
    private let publish: Publish
    private let logger: Logger
    private let state = Mutex(State())

    /// How long files are kept for their list.
    static let patience = Duration.seconds(600)
    /// The archives whose files are kept at once.
    private static let mostHeld = 8
    /// How often is looked whether some of them have waited long enough.
    private static let pause = Duration.seconds(60)
    /// A returning node hears within this time what has changed meanwhile, if the others answer at all.
    private static let hearing = Duration.seconds(3)

    /// `publish` is called on a thread that may wait.
    init(store: ObjectStore, site: ServedSite, facts: Facts, logger: Logger, publish: @escaping Publish) {
        (self.store, self.site, self.facts, self.logger, self.publish) = (store, site, facts, logger, publish)
    }

    /// Lets go of what nobody has asked for again. At the end, whoever is still sending is told so.
    func run() async throws {
        while (try? await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.pause) }) != nil {
            let now = MonotonicClock.now()
            state.withLock { $0.held.removeAll { $0.until <= now } }
        }
        state.withLock { $0.isEnding = true }
    }

    /// Whether the daemon is ending.
    var isEnding: Bool { state.withLock { $0.isEnding } }

    /// Decides on an upload, on an event loop.
    func decide(_ offer: UploadOffer) -> UploadDecision {
        let decision = judge(offer)
        guard case .refuse(let answer) = decision else { return decision }
        return .refuse(UploadRefusal.answer(answer, to: offer))
    }

    private func judge(_ offer: UploadOffer) -> UploadDecision {
        let known = facts.now
        let visitor = offer.visitor
        guard visitor.isConfidential || known.insiders.mayPublish(visitor),
            let address = visitor.origin ?? visitor.address
        else { return .refuse(UploadRefusal.unprotected(offer)) }
        guard let place = UploadPlace(path: offer.path) else { return .refuse(UploadPlace.unknown) }
        if isEnding { return .refuse(UploadRefusal.stopping) }
        // It does not know either which tokens have been revoked.
        guard let node = known.node, site.withheld == nil else { return Self.notReady }
        let now = MonotonicClock.now()
        if let seconds = state.withLock({ $0.guesses.pause(of: address, at: now) }) {
            return .refuse(
                UploadAnswer(.tooOften, "Too many wrong tokens. Try again in a minute.", retryAfter: seconds))
        }
        guard let secret = offer.token else { return Self.noToken }
        let digest = TokenSecret.digest(of: secret)
        guard let token = Self.find(digest, in: node.site.tokens) else {
            if state.withLock({ $0.guesses.note(address, at: now) }) {
                logger.notice("an upload from \(address) was refused: its token isn't valid")
            }
            return Self.wrongToken
        }
        if offer.isForm { return Self.form }
        // curl adds the name of the file to an address that ends in a slash.
        if let site = offer.site, HostName(site) == nil || Self.archives.contains(where: site.lowercased().hasSuffix) {
            return Self.noHost
        }
        // A token is for sites, and must not bring programs in.
        if let host = offer.site.flatMap({ HostName($0) }), AppSite.app(of: host) != nil { return Self.noHost }
        if let length = offer.length, let room = Directory.freeBytes(in: store.path), length > room {
            return .refuse(UploadRefusal.answer(.store(.noSpace(path: store.path))))
        }
        guard state.withLock({ $0.visits < PublishDesk.mostVisits }) else {
            return .refuse(
                UploadAnswer(
                    .unavailable, "Too many sites are being published right now. Try again in a minute.", retryAfter: 60
                ))
        }
        return .take { [self] body in
            state.withLock { $0.visits += 1 }
            let visit = UploadVisit(
                offer: offer, place: place, token: token, body: body, desk: self, store: store, publish: publish,
                logger: logger)
            do throws(SystemError) {
                _ = try NamedThread(name: "bramble-upload") {
                    visit.run()
                    self.endVisit()
                }
            } catch {
                endVisit()
                body.answer(UploadAnswer(.unavailable, "\(error). Try again in a minute.", retryAfter: 60))
            }
        }
    }

    /// Whether a token is still valid when all has come. Where others have other records, it may have been revoked there.
    func isValid(_ token: UploadToken) -> Bool {
        let end = MonotonicClock.now().advanced(by: Self.hearing)
        while facts.now.node?.site.lacksRecords ?? false, MonotonicClock.now() < end { usleep(20_000) }
        return facts.now.node.map { Self.find(token.digest, in: $0.site.tokens) != nil } ?? false
    }

    /// Keeps files for the list that is going to name them.
    func keep(_ files: HeldFiles) {
        let until = MonotonicClock.now().advanced(by: Self.patience)
        state.withLock { state in
            if state.held.count >= Self.mostHeld { state.held.removeFirst() }
            state.held.append((files, until))
        }
    }

    /// Compares with all of them, so that the time tells nothing.
    private static func find(_ digest: [UInt8], in tokens: [UploadToken]) -> UploadToken? {
        tokens.reduce(nil) { found, token in TokenSecret.areEqual(token.digest, digest) ? token : found }
    }

    private func endVisit() { state.withLock { $0.visits -= 1 } }

    private static let notReady = UploadDecision.refuse(
        UploadAnswer(
            .unavailable, "This node isn't ready yet. Try again in a few seconds, or send your site to another node.",
            retryAfter: 5))
    private static let noToken = UploadDecision.refuse(
        UploadAnswer(
            .unauthorized,
            "To publish here, you need a token. Make one on a node with `bramble token new --name laptop`, and send it in the header "
                + "\"Authorization: Bearer TOKEN\"."))
    private static let form = UploadDecision.refuse(
        UploadAnswer(
            .unusable, "This is a form with a file in it. Send the file itself, for example with `curl -T site.zip`."))
    private static let archives = [".tar", ".tgz", ".gz", ".bz2", ".xz", ".zst", ".zip"]
    private static let noHost = UploadDecision.refuse(
        UploadAnswer(
            .unusable,
            "Write the name of a host at the end of the address, such as blog.example.org, without a slash after it. Nothing was published."
        ))
    private static let wrongToken = UploadDecision.refuse(
        UploadAnswer(.unauthorized, "This token isn't valid. `bramble token list`, on a node, shows those that are."))
}
