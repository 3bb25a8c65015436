public import Releases
internal import Synchronization
public import Wire

extension ServedSite {
    /// A release that a browser gets instead of the site, once it has opened the draft's address.
    public struct Draft: Sendable {
        /// The end of the address, and what the browser's cookie says.
        let key: String
        /// Nil as long as this node does not have all of it.
        let content: SiteContent?
        /// Whose site it is to be; nil for the main one.
        let host: HostName?

        /// The draft with this key, for the site of `host` or the main one. `site` is nil as long as this node does not have all of it.
        public init(key: String, site: PreparedRelease?, host: HostName? = nil) {
            (self.key, content, self.host) = (key, site?.content, host)
        }
    }

    /// Does all that takes time before a draft can be shown. Few see it, so nothing of it is kept in memory.
    public func prepareDraft(_ manifest: Manifest, from store: ObjectStore) throws(StoreError) -> PreparedRelease {
        if let known = drafts.withLock({ $0 }).lazy.compactMap(\.content).first(where: { $0.release == manifest.id }) {
            return PreparedRelease(content: known)
        }
        try SiteContent.checkComplete(manifest, in: store)
        return PreparedRelease(
            content: try SiteContent(
                manifest, from: store, budget: MemoryBudget(preloadedBytes: 0, maxFileSize: 0, onDemandBytes: 0),
                corruptionReporter: corruptionReporter,
                isDraft: true))
    }

    /// Shows these drafts, and no others, to browsers that have opened them.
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
