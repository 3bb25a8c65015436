internal import Glibc
internal import NIOCore
public import Releases
internal import SiteRules
internal import Synchronization

/// What is served now: a release, or a page that says why there is none.
///
/// The change from one to the next is a single assignment: a request is answered wholly from one of them.
public final class ServedSite: Sendable {
    /// How much of a site is kept in memory.
    public struct MemoryBudget: Sendable {
        /// How many bytes of content in all.
        public var preloadedBytes: Int
        /// The largest file that is kept; larger ones are sent from the disk by `sendfile`.
        public var maxFileSize: Int
        /// How many bytes more for files that visitors have asked for lately.
        public var onDemandBytes: Int

        /// A budget of `total` bytes for files of at most `maxFileSize` bytes, and of `recent` bytes for others when they are asked for.
        public init(preloadedBytes: Int = 4 << 20, maxFileSize: Int = 256 << 10, onDemandBytes: Int = 8 << 20) {
            self.preloadedBytes = preloadedBytes
            self.maxFileSize = maxFileSize
            self.onDemandBytes = onDemandBytes
        }
    }

    private struct Storage {
        var state = SiteState.unavailable("This node is starting and hasn't read its site yet.")
        /// Why nobody gets it, though it is there.
        var suspensionReason: String?
        /// The release before it, and until when browsers may still show its pages.
        var previous: (content: SiteContent, until: NIODeadline)?
        /// The release that is to be next: another node may serve its pages a moment earlier.
        var staged: SiteContent?
    }

    /// How long a page stays open whose parts have other names in the release after it.
    private static let previousReleaseRetention = TimeAmount.hours(1)

    private let budget: MemoryBudget
    private let lockedOptions = Mutex(SiteOptions())
    private let storage = Mutex(Storage())
    let corruptionReporter: CorruptionReporter
    let virtualHosts = Mutex(VirtualHosts())
    /// Whether there are any, for those who should not wait for a lock.
    let hasVirtualHosts = Atomic(false)
    let drafts = Mutex<[Draft]>([])
    /// Whether there are any, for those who should not wait for a lock.
    let hasDrafts = Atomic(false)

    /// No site yet. Until one is activated, each path answers 503.
    public convenience init(memory budget: MemoryBudget = MemoryBudget()) {
        self.init(memory: budget, corruptionReporter: CorruptionReporter())
    }

    init(memory budget: MemoryBudget, corruptionReporter: CorruptionReporter) {
        (self.budget, self.corruptionReporter) = (budget, corruptionReporter)
    }

    /// What the site does beyond what its files say. May change at any time.
    public var options: SiteOptions {
        get { lockedOptions.withLock { $0 } }
        set { lockedOptions.withLock { $0 = newValue } }
    }

    /// A release that can be served at any moment.
    public struct PreparedRelease: Sendable {
        let content: SiteContent
    }

    /// Serves this release from now on.
    ///
    /// All objects must be in the store, else nothing changes: a release is never served in part. Small files are read
    /// into memory. It blocks on the disk: don't call it on an event loop. Requests under way end with what they began.
    public func activate(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) {
        activate(try prepare(manifest, from: store))
    }

    /// The same for a release that was whole when it was served before: what it has lost since is all that visitors miss, and it is
    /// told as a doubt.
    public func activateRemainder(of manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        activate(
            PreparedRelease(
                content: try SiteContent(
                    manifest, from: store, budget: budget, corruptionReporter: corruptionReporter,
                    allowsMissingObjects: true)))
    }

    /// Does all that takes time before a release can be served, and changes nothing.
    public func prepare(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) -> PreparedRelease {
        try SiteContent.checkComplete(manifest, in: store)
        if case .active(let content) = state, content.serves(manifest, from: store) {
            return PreparedRelease(content: content)
        }
        return PreparedRelease(
            content: try SiteContent(manifest, from: store, budget: budget, corruptionReporter: corruptionReporter))
    }

    /// This is to be served next: files with a hash in their names are there already.
    public func stage(_ site: PreparedRelease) { storage.withLock { $0.staged = site.content } }

    /// Answers with nothing of these releases any more, but for the one that is served.
    public func evict(_ releases: [ReleaseID]) {
        storage.withLock { contents in
            if let former = contents.previous?.content, releases.contains(former.release) { contents.previous = nil }
            if let next = contents.staged, releases.contains(next.release) { contents.staged = nil }
        }
        for site in virtualHosts.withLock({ Array($0.sites.values) }) { site.evict(releases) }
    }

    /// A file of the release before this one, or of the next, whose name has a hash of its content in it.
    func fileInAdjacentRelease(at path: String) throws(StoreError) -> (file: PreparedFile, content: SiteContent)? {
        guard HashedFileName.mayContainHash(in: path) else { return nil }
        let (staged, previous) = storage.withLock { ($0.staged, $0.previous) }
        let old = previous.flatMap { NIODeadline.now() < $0.until ? $0.content : nil }
        for content in [staged, old].compactMap({ $0 }) {
            if let file = try content.fileIgnoringRedirects(at: path) { return (file, content) }
        }
        return nil
    }

    /// Serves this from now on.
    public func activate(_ site: PreparedRelease) {
        if case .active(let content) = state, content === site.content { return }
        replace(with: .active(site.content))
    }

    /// Answers 503 to each path from now on, with this reason for people.
    public func markUnavailable(reason: String) { replace(with: .unavailable(reason)) }

    /// Why nothing is answered for now, although there may be a site; nil if that isn't so.
    public var suspensionReason: String? { storage.withLock { $0.suspensionReason } }

    /// Answers 503 to each path as long as there is a reason, and with the site again when there is none.
    public func setSuspensionReason(_ reason: String?) { storage.withLock { $0.suspensionReason = reason } }

    /// Event loops wait for the lock, so nothing happens under it but the exchange.
    private func replace(with newState: SiteState) {
        var replaced: SiteContent? = storage.withLock { contents in
            defer { contents.state = newState }
            contents.staged = nil
            guard case .active(let content) = contents.state else { return nil }
            contents.previous = (content.withoutCaches, .now() + Self.previousReleaseRetention)
            return content
        }
        // Whoever lets go of a release last frees it, which takes a while. An event loop that is answering from it just
        // now should not be the last. It has done in microseconds, unless the disk hangs: then there are other worries.
        for _ in 0..<Self.maxWaitMilliseconds where replaced != nil && !isKnownUniquelyReferenced(&replaced) {
            usleep(1000)
        }
    }

    /// For how many milliseconds a former release is kept for those who still use it.
    private static let maxWaitMilliseconds = 5000

    /// The release that is served; nil if none is.
    public var release: ReleaseID? {
        guard case .active(let content) = state else { return nil }
        return content.release
    }

    /// Why no site is served; nil if one is.
    public var unavailabilityReason: String? {
        guard case .unavailable(let reason) = state else { return nil }
        return reason
    }

    /// Why visitors get nothing now; nil if they get the site.
    public var notServingReason: String? {
        guard case .unavailable(let reason) = effectiveState else { return nil }
        return reason
    }

    /// Whether a rule of anything that is shown here leads to another web server.
    var hasProxyRules: Bool {
        if case .active(let content) = state, content.redirects.hasProxyRules { return true }
        return drafts.withLock { $0.contains { $0.content?.redirects.hasProxyRules ?? false } }
            || virtualHosts.withLock { Array($0.sites.values) }.contains(where: \.hasProxyRules)
    }

    private var state: SiteState { storage.withLock { $0.state } }

    /// What a request is answered from.
    var effectiveState: SiteState {
        storage.withLock { contents in
            guard let reason = contents.suspensionReason, case .active = contents.state else { return contents.state }
            return .unavailable(reason)
        }
    }
}

/// A release, or why there is none.
enum SiteState: Sendable {
    case active(SiteContent)
    case unavailable(String)
}
