internal import Glibc
internal import NIOCore
public import Releases
internal import SiteRules
internal import Synchronization

/// The site being served: the active release, or the reason why there is none.
///
/// Switching releases is a single assignment, so each request is served entirely from one release.
public final class ServedSite: Sendable {
    /// The limits for caching a site's files in memory.
    public struct MemoryBudget: Sendable {
        /// The number of bytes for small files that are preloaded.
        public var preloadedBytes: Int
        /// The size of the largest cached file. Larger ones are sent from disk with `sendfile`.
        public var maxFileSize: Int
        /// The number of additional bytes for files that are cached on request.
        public var onDemandBytes: Int

        /// Creates a budget. All sizes are in bytes.
        public init(preloadedBytes: Int = 4 << 20, maxFileSize: Int = 256 << 10, onDemandBytes: Int = 8 << 20) {
            self.preloadedBytes = preloadedBytes
            self.maxFileSize = maxFileSize
            self.onDemandBytes = onDemandBytes
        }
    }

    private struct Storage {
        var state = SiteState.unavailable("This node is starting and hasn't read its site yet.")
        /// Why the site isn't served even though a release may be active.
        var suspensionReason: String?
        /// Whether the suspension is only about the main site's release, so that peers may still use the virtual hosts.
        var servesHostsToPeers = false
        /// Until when requests wait for the site while it is unavailable.
        var holdDeadline = NIODeadline.distantPast
        /// The previous release, and until when its hashed files are still served.
        var previous: (content: SiteContent, until: NIODeadline)?
        /// The staged release, whose pages another node may start serving a moment earlier.
        var staged: SiteContent?
    }

    /// How long the previous release's hashed files stay available to pages that are still open.
    private static let previousReleaseRetention = TimeAmount.hours(1)

    /// Longer than a starting node waits for its peers' settings and site status.
    private static let maxHoldTime = TimeAmount.seconds(5)

    private let budget: MemoryBudget
    private let lockedOptions = Mutex(SiteOptions())
    private let storage = Mutex(Storage())
    let corruptionReporter: CorruptionReporter
    let virtualHosts = Mutex(VirtualHosts())
    /// Whether there are virtual hosts, so that requests can skip the lock.
    let hasVirtualHosts = Atomic(false)
    let drafts = Mutex<[Draft]>([])
    /// Whether there are drafts, so that requests can skip the lock.
    let hasDrafts = Atomic(false)

    /// Creates a site that responds with 503 until a release is activated.
    public convenience init(memory budget: MemoryBudget = MemoryBudget()) {
        self.init(memory: budget, corruptionReporter: CorruptionReporter())
    }

    init(memory budget: MemoryBudget, corruptionReporter: CorruptionReporter) {
        (self.budget, self.corruptionReporter) = (budget, corruptionReporter)
    }

    /// The site's options from the settings. They may change at any time.
    public var options: SiteOptions {
        get { lockedOptions.withLock { $0 } }
        set { lockedOptions.withLock { $0 = newValue } }
    }

    /// A release that is loaded and can be activated instantly.
    public struct PreparedRelease: Sendable {
        let content: SiteContent
    }

    /// Prepares a release and starts serving it.
    ///
    /// All objects must be in the store; otherwise nothing changes, so a release is never served in part. This reads
    /// small files from disk, so don't call it on an event loop. In-flight requests finish with the previous release.
    public func activate(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) {
        activate(try prepare(manifest, from: store))
    }

    /// Activates a release that was complete when last served, even if objects have been lost since.
    ///
    /// Only the lost files fail, and the loss is reported as suspected corruption.
    public func activateAllowingMissingObjects(of manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        activate(
            PreparedRelease(
                content: try SiteContent(
                    manifest, from: store, budget: budget, corruptionReporter: corruptionReporter,
                    allowsMissingObjects: true)))
    }

    /// Does the slow work needed before a release can be served, without activating it.
    ///
    /// `isVerified` means that an import or a transfer has just found all objects. They are then checked again only if
    /// the store may have discarded one meanwhile.
    public func prepare(
        _ manifest: Manifest, from store: ObjectStore, isVerified: Bool = false
    ) throws(StoreError) -> PreparedRelease {
        if !isVerified || store.hasDiscardedObjects { try SiteContent.checkComplete(manifest, in: store) }
        let active: SiteContent? = if case .active(let content) = state { content } else { nil }
        if let active, active.isLoaded(from: manifest, in: store) { return PreparedRelease(content: active) }
        return PreparedRelease(
            content: try SiteContent(
                manifest, from: store, budget: budget, corruptionReporter: corruptionReporter, reusing: active))
    }

    /// Registers the next release before it is activated, so that its files with hashed names are served already.
    public func stage(_ site: PreparedRelease) { storage.withLock { $0.staged = site.content } }

    /// Stops serving hashed files from these releases, on all sites. The active release is unaffected.
    public func evict(_ releases: [ReleaseID]) {
        storage.withLock { contents in
            if let previous = contents.previous?.content, releases.contains(previous.release) {
                contents.previous = nil
            }
            if let staged = contents.staged, releases.contains(staged.release) { contents.staged = nil }
        }
        for site in virtualHosts.withLock({ Array($0.sites.values) }) { site.evict(releases) }
    }

    /// Looks up a file with a hashed name in the staged or the previous release; nil if neither has it.
    func fileInAdjacentRelease(at path: String) throws(StoreError) -> (file: PreparedFile, content: SiteContent)? {
        guard HashedFileName.mayContainHash(in: path) else { return nil }
        let (staged, previous) = storage.withLock { ($0.staged, $0.previous) }
        let old = previous.flatMap { NIODeadline.now() < $0.until ? $0.content : nil }
        for content in [staged, old].compactMap({ $0 }) {
            if let file = try content.fileIgnoringRedirects(at: path) { return (file, content) }
        }
        return nil
    }

    /// Starts serving a prepared release.
    public func activate(_ site: PreparedRelease) {
        if case .active(let content) = state, content === site.content { return }
        replaceState(with: .active(site.content))
    }

    /// Deactivates the site, so that every path responds with 503 and this user-facing reason.
    public func markUnavailable(reason: String) {
        replaceState(with: .unavailable(reason))
        setHoldsRequests(false)
    }

    /// Why serving is suspended; nil if it isn't.
    public var suspensionReason: String? { storage.withLock { $0.suspensionReason } }

    /// Suspends the site, so that every path responds with 503. A nil reason resumes it.
    ///
    /// This includes the virtual hosts, except for relayed requests if `servesHostsToPeers`.
    public func setSuspensionReason(_ reason: String?, servesHostsToPeers: Bool = false) {
        storage.withLock { ($0.suspensionReason, $0.servesHostsToPeers) = (reason, servesHostsToPeers) }
    }

    /// Why the virtual hosts are suspended for a relaying peer or another client; nil if they aren't.
    func hostSuspensionReason(forPeer isPeer: Bool) -> String? {
        storage.withLock { isPeer && $0.servesHostsToPeers ? nil : $0.suspensionReason }
    }

    /// Sets whether requests wait for the site while it is unavailable. A hold ends by itself after a few seconds.
    public func setHoldsRequests(_ holds: Bool) {
        let deadline = holds ? NIODeadline.now() + Self.maxHoldTime : .distantPast
        storage.withLock { $0.holdDeadline = deadline }
    }

    /// Whether requests wait for the site while it is unavailable.
    var holdsRequests: Bool { storage.withLock { $0.holdDeadline } > .now() }

    /// Swaps the state. Event loops wait for the lock, so nothing else happens while it is held.
    private func replaceState(with newState: SiteState) {
        var replaced: SiteContent? = storage.withLock { contents in
            defer { contents.state = newState }
            contents.staged = nil
            guard case .active(let content) = contents.state else { return nil }
            contents.previous = (content.withoutCaches, .now() + Self.previousReleaseRetention)
            return content
        }
        // Freeing a release is slow, so an event loop shouldn't drop the last reference. Wait for the loops to finish
        // with the release, which takes microseconds unless the disk hangs.
        for _ in 0..<Self.maxWaitMilliseconds where replaced != nil && !isKnownUniquelyReferenced(&replaced) {
            usleep(1000)
        }
        // Only the hashed files of the previous release are served, so the rest of its manifest can be freed.
        guard let reduced = replaced?.withHashedFilesOnly() else { return }
        storage.withLock { if $0.previous?.content.release == reduced.release { $0.previous?.content = reduced } }
        withExtendedLifetime(replaced) {}
    }

    /// How long `replaceState(with:)` waits for event loops to stop using the replaced release.
    private static let maxWaitMilliseconds = 5000

    /// The active release; nil if there is none.
    public var release: ReleaseID? {
        guard case .active(let content) = state else { return nil }
        return content.release
    }

    /// Why clients get 503, whether the site is unavailable or suspended; nil if it is being served.
    public var notServingReason: String? {
        guard case .unavailable(let reason) = effectiveState else { return nil }
        return reason
    }

    /// Whether this site, a draft or a virtual host has a rule that proxies to another web server.
    var hasProxyRules: Bool {
        if case .active(let content) = state, content.redirects.hasProxyRules { return true }
        return drafts.withLock { $0.contains { $0.content?.redirects.hasProxyRules ?? false } }
            || virtualHosts.withLock { Array($0.sites.values) }.contains(where: \.hasProxyRules)
    }

    private var state: SiteState { storage.withLock { $0.state } }

    /// The state that requests are served from, which is unavailable while the site is suspended.
    var effectiveState: SiteState {
        storage.withLock { contents in
            guard let reason = contents.suspensionReason, case .active = contents.state else { return contents.state }
            return .unavailable(reason)
        }
    }
}

/// The active release, or the reason why there is none.
enum SiteState: Sendable {
    case active(SiteContent)
    case unavailable(String)
}
