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
    public var faults: List
    /// The files that are never served, such as hidden files and links that lead out of the site.
    public var others: List
    /// The number of common hidden files such as `.git`, which appear in neither list.
    public var hidden: Int

    /// Creates the status from an import's summary of skipped files.
    public init(_ leftOut: SkipSummary) {
        func list(_ list: SkipSummary.CappedList) -> List {
            List(count: list.count, files: list.files.map { File(path: $0.path, reason: $0.reason.explanation) })
        }
        count = leftOut.count
        (faults, others, hidden) = (list(leftOut.problems), list(leftOut.ignored), leftOut.clutterCount)
    }

    /// A warning about `faults`, with a suggested fix; nil if there are none.
    public var warning: String? {
        guard faults.count > 0 else { return nil }
        return "Left out of the site: \(faults.text). All other files are served. If a file can't be read, make it "
            + "readable (chmod -R a+rX), then run `sudo systemctl reload bramble`."
    }

    /// A summary of the files that were skipped by design; nil if there are none.
    public var text: String? {
        let hiddenSummary = hidden == 0 ? [] : [HumanFormat.count(hidden, "hidden file") + " such as .git"]
        let parts = (others.count > 0 ? [others.text] : []) + hiddenSummary
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }
}
