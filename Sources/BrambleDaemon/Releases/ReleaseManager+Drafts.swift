internal import Publishing
internal import Releases
internal import WebServer

/// What those see who have the address of a draft.
extension SiteHolder {
    /// Shows these drafts, and no others.
    func show(_ drafts: [SiteDraft]) {
        site.show(
            drafts.compactMap { draft in
                guard let key = draft.release.draft else { return nil }
                let manifest = draft.isHere ? try? store.manifest(draft.release.edition.release) : nil
                return ServedSite.Draft(
                    key: "\(key)", site: manifest.flatMap { try? site.prepareDraft($0, from: store) },
                    host: draft.release.site)
            })
    }
}
