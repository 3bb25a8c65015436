/// The reason why a new site looks incomplete compared with the previous release.
///
/// A partial copy, a failed build or the wrong folder should not take pages offline. `--force` overrides the check.
public enum IncompleteSiteReason: Hashable, Sendable, CustomStringConvertible {
    /// The site has no index page, but the previous release has one.
    case indexPageRemoved
    /// The site has no index page, and there is no previous release.
    case indexPageMissing
    /// The site has fewer than half as many files as the previous release.
    case fewerFiles(now: Int, before: Int)

    /// Sites with fewer files than this may shrink by any amount.
    static let minFilesForShrinkCheck = 20

    /// Returns the reason why `new` looks incomplete after `previous`, or nil if it looks fine.
    public static func detect(in new: Manifest, after previous: Manifest?) -> IncompleteSiteReason? {
        guard let previous else { return nil }
        if previous.hasIndexPage, !new.hasIndexPage { return .indexPageRemoved }
        let (now, before) = (new.files.count, previous.files.count)
        return before >= minFilesForShrinkCheck && now < (before + 1) / 2 ? .fewerFiles(now: now, before: before) : nil
    }

    /// Returns the reason why the very first site looks incomplete, or nil if it looks fine.
    public static func detect(inFirst new: Manifest) -> IncompleteSiteReason? {
        new.hasIndexPage ? nil : .indexPageMissing
    }

    /// A user-facing message with the finding and how to publish anyway.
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
