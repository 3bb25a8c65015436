public import Releases
internal import Settings

/// What a site's directory has and the site has not.
public struct SkippedFilesStatus: Codable, Hashable, Sendable {
    /// A file or a folder, with all that is in it.
    public struct File: Codable, Hashable, Sendable {
        /// The path in the site's directory.
        public var path: String
        /// Why it was left out, for people.
        public var reason: String
    }

    /// The first of some files, and how many there are.
    public struct List: Codable, Hashable, Sendable {
        /// How many there are.
        public var count: Int
        /// The first of them.
        public var files: [File]

        /// As many as a person reads in one breath.
        private static let maxShown = 5

        /// The first few with their reasons, and how many more there are.
        public var text: String {
            let shown = files.prefix(Self.maxShown).map { "\($0.path) (\($0.reason))" }
            return HumanFormat.list(shown + (count > shown.count ? ["\(count - shown.count) more"] : []))
        }
    }

    /// How many there are in all.
    public var count: Int
    /// What somebody should mend: files that can't be read, for one.
    public var faults: List
    /// What is never served: links that lead out of the site, hidden files.
    public var others: List
    /// How many hidden files there are that nearly every folder has, such as `.git`; they are in none of the lists.
    public var hidden: Int

    /// What was left out, in words.
    public init(_ leftOut: SkipSummary) {
        func list(_ list: SkipSummary.CappedList) -> List {
            List(count: list.count, files: list.files.map { File(path: $0.path, reason: $0.reason.explanation) })
        }
        count = leftOut.count
        (faults, others, hidden) = (list(leftOut.problems), list(leftOut.ignored), leftOut.clutterCount)
    }

    /// What is wrong, and what to do; nil if nothing is.
    public var warning: String? {
        guard faults.count > 0 else { return nil }
        return "Left out of the site: \(faults.text). All other files are served. If a file can't be read, make it "
            + "readable (chmod -R a+rX), then run `sudo systemctl reload bramble`."
    }

    /// What is left out as it should be; nil if nothing is.
    public var text: String? {
        let hiddenSummary = hidden == 0 ? [] : [HumanFormat.count(hidden, "hidden file") + " such as .git"]
        let parts = (others.count > 0 ? [others.text] : []) + hiddenSummary
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }
}
