public import Releases
internal import Synchronization
public import Wire

extension ServedSite {
    /// An unpublished release that a browser gets instead of the site after opening the draft's URL.
    public struct Draft: Sendable {
        /// The last component of the draft's URL, also stored in the cookie.
        let key: String
        /// Nil until this node has all of the draft's objects.
        let content: SiteContent?
        /// The virtual host that the draft is for; nil for the main site.
        let host: HostName?

        /// Creates a draft for the site of `host`, or for the main site. `site` is nil until this node has all of its
        /// objects.
        public init(key: String, site: PreparedRelease?, host: HostName? = nil) {
            (self.key, content, self.host) = (key, site?.content, host)
        }
    }

    /// Does the slow work needed before a draft can be served. Drafts get little traffic, so their files aren't cached
    /// in memory.
    public func prepareDraft(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) -> PreparedRelease {
        if let cached = drafts.withLock({ $0 }).lazy.compactMap(\.content).first(where: { $0.release == manifest.id }) {
            return PreparedRelease(content: cached)
        }
        try SiteContent.checkComplete(manifest, in: store)
        return PreparedRelease(
            content: try SiteContent(
                manifest, from: store, budget: MemoryBudget(preloadedBytes: 0, maxFileSize: 0, onDemandBytes: 0),
                corruptionReporter: corruptionReporter,
                isDraft: true))
    }

    /// Replaces the drafts that browsers can open.
    public func setDrafts(_ drafts: [Draft]) {
        let previous = self.drafts.withLock { current in
            defer { current = drafts }
            return current
        }
        hasDrafts.store(!drafts.isEmpty, ordering: .relaxed)
        withExtendedLifetime(previous) {}
    }

    /// The draft with this key.
    func draft(_ key: some StringProtocol) -> Draft? { drafts.withLock { $0.first { $0.key == key } } }
}
