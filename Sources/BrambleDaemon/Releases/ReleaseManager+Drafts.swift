internal import Publishing
internal import Releases
internal import WebServer

/// What those see who have the address of a draft.
extension ReleaseManager {
    /// Shows these drafts, and no others.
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
