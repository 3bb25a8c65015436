/// Why a site looks like half of one, compared with the release before it.
///
/// Half a copy, a build that failed or the wrong folder should not take pages away from visitors. Whoever means it says so.
public enum IncompleteSiteReason: Hashable, Sendable, CustomStringConvertible {
    /// It has no first page, and the release before it has one.
    case indexPageRemoved
    /// It has no first page, and there is no release before it.
    case indexPageMissing
    /// It has less than half as many files as the release before it.
    case fewerFiles(now: Int, before: Int)

    /// A site with fewer files than this may shrink as it likes.
    static let minFilesForShrinkCheck = 20

    /// What is odd about `new` after `previous`; nil if nothing is.
    public static func detect(in new: Manifest, after previous: Manifest?) -> IncompleteSiteReason? {
        guard let previous else { return nil }
        if hasIndexPage(previous), !hasIndexPage(new) { return .indexPageRemoved }
        let (now, before) = (new.files.count, previous.files.count)
        return before >= minFilesForShrinkCheck && now < (before + 1) / 2 ? .fewerFiles(now: now, before: before) : nil
    }

    /// What is odd about the first site of all.
    public static func detect(inFirst new: Manifest) -> IncompleteSiteReason? {
        hasIndexPage(new) ? nil : .indexPageMissing
    }

    /// Whether visitors of the site's address see a page.
    public static func hasIndexPage(_ site: Manifest) -> Bool {
        SiteImporter.indexPageNames.contains { site.files[$0] != nil }
    }

    /// What was found and how to publish it anyway, for people.
    public var description: String {
        let found =
            switch self {
            case .indexPageRemoved: "the new site has no index.html at the top level, but the current one has"
            case .indexPageMissing: "the new site has no index.html at the top level, so people would see an error"
            case .fewerFiles(let now, let before):
                "the new site has only \(now) \(now == 1 ? "file" : "files"), but the current one has \(before)"
            }
        return
            "\(found). It may be incomplete, or the wrong folder, so it wasn't published. If it's what you want, use --force."
    }
}
