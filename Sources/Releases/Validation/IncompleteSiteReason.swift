/// Why a site looks like half of one, compared with the release before it.
///
/// Half a copy, a build that failed or the wrong folder should not take pages away from visitors. Whoever means it says so.
public enum SiteGuard: Hashable, Sendable, CustomStringConvertible {
    /// It has no first page, and the release before it has one.
    case noIndexPage
    /// It has no first page, and there is no release before it.
    case noFirstPage
    /// It has less than half as many files as the release before it.
    case fewerFiles(now: Int, before: Int)

    /// A site with fewer files than this may shrink as it likes.
    static let smallSite = 20

    /// What is odd about `new` after `previous`; nil if nothing is.
    public static func objection(to new: Manifest, after previous: Manifest?) -> SiteGuard? {
        guard let previous else { return nil }
        if hasFirstPage(previous), !hasFirstPage(new) { return .noIndexPage }
        let (now, before) = (new.files.count, previous.files.count)
        return before >= smallSite && now < (before + 1) / 2 ? .fewerFiles(now: now, before: before) : nil
    }

    /// What is odd about the first site of all.
    public static func objection(toFirst new: Manifest) -> SiteGuard? { hasFirstPage(new) ? nil : .noFirstPage }

    /// Whether visitors of the site's address see a page.
    public static func hasFirstPage(_ site: Manifest) -> Bool {
        SiteImporter.firstPages.contains { site.files[$0] != nil }
    }

    /// What was found and how to publish it anyway, for people.
    public var description: String {
        let found =
            switch self {
            case .noIndexPage: "the new site has no index.html at the top level, but the current one has"
            case .noFirstPage: "the new site has no index.html at the top level, so people would see an error"
            case .fewerFiles(let now, let before):
                "the new site has only \(now) \(now == 1 ? "file" : "files"), but the current one has \(before)"
            }
        return
            "\(found). It may be incomplete, or the wrong folder, so it wasn't published. If it's what you want, use --force."
    }
}
