public import Releases
internal import Settings

/// The files in a site's directory that were left out of the release.
public struct SkippedFilesStatus: Codable, Hashable, Sendable {
    /// A skipped file, or a skipped folder with all its contents.
    public struct File: Codable, Hashable, Sendable {
        /// The path in the site's directory.
        public var path: String
        /// The user-facing reason why the file was skipped.
        public var reason: String
    }

    /// A truncated list of files with the total count.
    public struct List: Codable, Hashable, Sendable {
        /// The total number of files.
        public var count: Int
        /// The first few files.
        public var files: [File]

        /// The maximum number of files named in `text`.
        private static let maxShown = 5

        /// The first few files with their reasons, and the number of remaining ones.
        public var text: String {
            let shown = files.prefix(Self.maxShown).map { "\($0.path) (\($0.reason))" }
            return HumanFormat.list(shown + (count > shown.count ? ["\(count - shown.count) more"] : []))
        }
    }

    /// The total number of skipped files.
    public var count: Int
    /// The files skipped for a problem that the user should fix, such as being unreadable.
    public var problems: List
    /// The files that are never served, such as hidden files and links that lead out of the site.
    public var ignored: List
    /// The number of common hidden files such as `.git`, which appear in neither list.
    public var hiddenCount: Int

    enum CodingKeys: String, CodingKey {
        case count
        case problems = "faults"
        case ignored = "others"
        case hiddenCount = "hidden"
    }

    /// Creates the status from an import's summary of skipped files.
    public init(_ summary: SkipSummary) {
        func list(_ list: SkipSummary.CappedList) -> List {
            List(count: list.count, files: list.files.map { File(path: $0.path, reason: $0.reason.explanation) })
        }
        count = summary.count
        (problems, ignored, hiddenCount) = (list(summary.problems), list(summary.ignored), summary.clutterCount)
    }

    /// A warning about `problems`, with a suggested fix; nil if there are none.
    public var warning: String? {
        guard problems.count > 0 else { return nil }
        return "Left out of the site: \(problems.text). All other files are served. If a file can't be read, make it "
            + "readable (chmod -R a+rX), then run `sudo systemctl reload bramble`."
    }

    /// A summary of the files that were skipped by design; nil if there are none.
    public var text: String? {
        let hiddenSummary = hiddenCount == 0 ? [] : [HumanFormat.count(hiddenCount, "hidden file") + " such as .git"]
        let parts = (ignored.count > 0 ? [ignored.text] : []) + hiddenSummary
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }
}
