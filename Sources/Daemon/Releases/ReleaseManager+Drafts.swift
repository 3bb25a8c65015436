internal import Publishing
internal import Releases
internal import WebServer

/// Serving drafts under their secret URLs.
extension ReleaseManager {
    /// Replaces the set of served drafts.
    func serveDrafts(_ drafts: [SiteDraft]) {
        site.setDrafts(
            drafts.compactMap { draft in
                guard let key = draft.release.draftKey else { return nil }
                let manifest = draft.isOnDisk ? try? store.manifest(draft.release.edition.release) : nil
                return ServedSite.Draft(
                    key: "\(key)", site: manifest.flatMap { try? site.prepareDraft($0, from: store) },
                    host: draft.release.site)
            })
    }
}
