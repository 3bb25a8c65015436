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
        public var total: Int
        /// The largest file that is kept; larger ones are sent from the disk by `sendfile`.
        public var largestFile: Int
        /// How many bytes more for files that visitors have asked for lately.
        public var recent: Int

        /// A budget of `total` bytes for files of at most `largestFile` bytes, and of `recent` bytes for others when they are asked for.
        public init(total: Int = 4 << 20, largestFile: Int = 256 << 10, recent: Int = 8 << 20) {
            self.total = total
            self.largestFile = largestFile
            self.recent = recent
        }
    }

    private struct Contents {
        var state = SiteState.unavailable("This node is starting and hasn't read its site yet.")
        /// Why nobody gets it, though it is there.
        var withheld: String?
        /// The release before it, and until when browsers may still show its pages.
        var former: (content: SiteContent, until: NIODeadline)?
        /// The release that is to be next: another node may serve its pages a moment earlier.
        var next: SiteContent?
    }

    /// How long a page stays open whose parts have other names in the release after it.
    private static let formerTime = TimeAmount.hours(1)

    private let budget: MemoryBudget
    private let settings = Mutex(SiteOptions())
    private let contents = Mutex(Contents())
    let doubts: Doubts
    let hosts = Mutex(Hosts())
    /// Whether there are any, for those who should not wait for a lock.
    let hasHosts = Atomic(false)
    let drafts = Mutex<[Draft]>([])
    /// Whether there are any, for those who should not wait for a lock.
    let hasDrafts = Atomic(false)

    /// No site yet. Until one is activated, each path answers 503.
    public convenience init(memory budget: MemoryBudget = MemoryBudget()) {
        self.init(memory: budget, doubts: Doubts())
    }

    init(memory budget: MemoryBudget, doubts: Doubts) { (self.budget, self.doubts) = (budget, doubts) }

    /// What the site does beyond what its files say. May change at any time.
    public var options: SiteOptions {
        get { settings.withLock { $0 } }
        set { settings.withLock { $0 = newValue } }
    }

    /// A release that can be served at any moment.
    public struct Prepared: Sendable {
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
    public func activateWhatIsLeft(of manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        activate(
            Prepared(
                content: try SiteContent(manifest, from: store, budget: budget, doubts: doubts, toleratesGaps: true)))
    }

    /// Does all that takes time before a release can be served, and changes nothing.
    public func prepare(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) -> Prepared {
        try SiteContent.check(manifest, in: store)
        if case .active(let content) = state, content.serves(manifest, from: store) {
            return Prepared(content: content)
        }
        return Prepared(content: try SiteContent(manifest, from: store, budget: budget, doubts: doubts))
    }

    /// This is to be served next: files with a hash in their names are there already.
    public func expect(_ site: Prepared) { contents.withLock { $0.next = site.content } }

    /// Answers with nothing of these releases any more, but for the one that is served.
    public func forget(_ releases: [ReleaseID]) {
        contents.withLock { contents in
            if let former = contents.former?.content, releases.contains(former.release) { contents.former = nil }
            if let next = contents.next, releases.contains(next.release) { contents.next = nil }
        }
        for site in hosts.withLock({ Array($0.sites.values) }) { site.forget(releases) }
    }

    /// A file of the release before this one, or of the next, whose name has a hash of its content in it.
    func neighbouringFile(at path: String) throws(StoreError) -> (file: PreparedFile, content: SiteContent)? {
        guard HashedName.isPart(of: path) else { return nil }
        let (next, former) = contents.withLock { ($0.next, $0.former) }
        let old = former.flatMap { NIODeadline.now() < $0.until ? $0.content : nil }
        for content in [next, old].compactMap({ $0 }) {
            if let file = try content.ownFile(at: path) { return (file, content) }
        }
        return nil
    }

    /// Serves this from now on.
    public func activate(_ site: Prepared) {
        if case .active(let content) = state, content === site.content { return }
        replace(with: .active(site.content))
    }

    /// Answers 503 to each path from now on, with this reason for people.
    public func unavailable(reason: String) { replace(with: .unavailable(reason)) }

    /// Why nothing is answered for now, although there may be a site; nil if that isn't so.
    public var withheld: String? { contents.withLock { $0.withheld } }

    /// Answers 503 to each path as long as there is a reason, and with the site again when there is none.
    public func withhold(_ reason: String?) { contents.withLock { $0.withheld = reason } }

    /// Event loops wait for the lock, so nothing happens under it but the exchange.
    private func replace(with next: SiteState) {
        var former: SiteContent? = contents.withLock { contents in
            defer { contents.state = next }
            contents.next = nil
            guard case .active(let content) = contents.state else { return nil }
            contents.former = (content.withoutMemory, .now() + Self.formerTime)
            return content
        }
        // Whoever lets go of a release last frees it, which takes a while. An event loop that is answering from it just
        // now should not be the last. It has done in microseconds, unless the disk hangs: then there are other worries.
        for _ in 0..<Self.patience where former != nil && !isKnownUniquelyReferenced(&former) { usleep(1000) }
    }

    /// For how many milliseconds a former release is kept for those who still use it.
    private static let patience = 5000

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
    public var silence: String? {
        guard case .unavailable(let reason) = current else { return nil }
        return reason
    }

    /// Whether a rule of anything that is shown here leads to another web server.
    var hasFetches: Bool {
        if case .active(let content) = state, content.redirects.haveFetches { return true }
        return drafts.withLock { $0.contains { $0.content?.redirects.haveFetches ?? false } }
            || hosts.withLock { Array($0.sites.values) }.contains(where: \.hasFetches)
    }

    private var state: SiteState { contents.withLock { $0.state } }

    /// What a request is answered from.
    var current: SiteState {
        contents.withLock { contents in
            guard let reason = contents.withheld, case .active = contents.state else { return contents.state }
            return .unavailable(reason)
        }
    }
}

/// A release, or why there is none.
enum SiteState: Sendable {
    case active(SiteContent)
    case unavailable(String)
}
