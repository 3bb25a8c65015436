/// An entry of the site's directory that is not part of the site.
public struct SkippedFile: Sendable, Hashable, Codable, CustomStringConvertible {
    /// The reason for skipping a file.
    public enum Reason: Hashable, Codable, Sendable {
        /// The name starts with a dot and is not `.well-known`: `.git`, `.env`, `.DS_Store`.
        case hidden
        /// A symbolic link to a target outside the site's directory.
        case symlinkOutsideSite
        /// A symbolic link to a hidden file or folder.
        case symlinkToHidden
        /// A broken symbolic link, with the `errno` value.
        case brokenSymlink(Int32)
        /// A symbolic link to one of its own ancestor directories.
        case symlinkCycle
        /// A symbolic link that was not followed because links would make the site too large.
        case symlinkExceedsLimits
        /// A socket, pipe or device.
        case special
        /// The name is not UTF-8, so no URL can refer to it.
        case nameNotUTF8
        /// The file system's `lost+found` directory.
        case lostAndFound
        /// An unreadable file, with the `errno` value.
        case unreadable(Int32)
        /// The file kept changing while it was read.
        case changing
        /// The path is longer than ``Manifest/maximumPathBytes``.
        case pathTooLong
        /// An archive entry whose path is absolute or contains `..`.
        case pathOutsideSite

        enum CodingKeys: String, CodingKey {
            case hidden, special, nameNotUTF8, unreadable, changing, pathTooLong
            case symlinkOutsideSite = "leadsOutside"
            case symlinkToHidden = "leadsToHidden"
            case brokenSymlink = "leadsNowhere"
            case symlinkCycle = "leadsInCircles"
            case symlinkExceedsLimits = "leadsToTooMany"
            case lostAndFound = "fileSystem"
            case pathOutsideSite = "outside"
        }

        /// Whether a name is hidden: it starts with a dot and is not `.well-known` (RFC 8615).
        static func isHiddenName(_ name: some StringProtocol) -> Bool {
            name.utf8.first == UInt8(ascii: ".") && name != ".well-known"
        }

        /// Whether the file was probably meant to be served, so that the user should fix it.
        public var isProblem: Bool {
            switch self {
            case .unreadable, .changing, .pathTooLong, .pathOutsideSite: true
            default: false
            }
        }

        /// A user-facing explanation, shown after the path.
        public var explanation: String {
            switch self {
            case .hidden: "hidden"
            case .symlinkOutsideSite: "a link that leads out of the site"
            case .symlinkToHidden: "a link to a hidden file or folder"
            case .brokenSymlink(let code): "a broken link: \(errnoDescription(code))"
            case .symlinkCycle: "a link to a folder that contains it"
            case .symlinkExceedsLimits: "a link to so many files that the site would be too large"
            case .special: "not a regular file"
            case .nameNotUTF8: "its name isn't UTF-8"
            case .lostAndFound: "it belongs to the file system"
            case .unreadable(let code): "can't be read: \(errnoDescription(code))"
            case .changing: "it kept changing while it was being read"
            case .pathTooLong: "its path is longer than \(Manifest.maximumPathBytes) bytes"
            case .pathOutsideSite: "its path leads out of the site"
            }
        }
    }

    /// The path relative to the site's directory; bytes that are not UTF-8 are shown as �.
    public let path: String
    /// The reason why the file was skipped.
    public let reason: Reason

    /// Creates a record of a skipped file.
    public init(path: String, reason: Reason) {
        self.path = path
        self.reason = reason
    }

    /// The path and the reason, for display.
    public var description: String { "\(path) (\(reason.explanation))" }

    /// Whether it is one of the hidden files that version control, editors and desktops leave in nearly every folder.
    var isClutter: Bool {
        guard reason == .hidden else { return false }
        let name = path.split(separator: "/").last.map(String.init) ?? path
        return name.hasPrefix(".git") || name.hasPrefix("._") || name.hasSuffix(".swp")
            || Self.clutterNames.contains(name)
    }

    private static let clutterNames: Set<String> = [
        ".DS_Store", ".Spotlight-V100", ".Trashes", ".fseventsd", ".directory", ".svn", ".hg", ".idea", ".vscode",
        ".editorconfig", ".nojekyll", ".sass-cache", ".jekyll-cache", ".hugo_build.lock", "__MACOSX",
    ]
}

/// A summary of the files that an import skipped: counts by category, and the first few files of each.
public struct SkipSummary: Sendable, Hashable {
    /// A list that keeps only its first files, but counts all of them.
    public struct CappedList: Sendable, Hashable {
        /// The first 20 files, in path order.
        public private(set) var files: [SkippedFile] = []
        /// The total number of files.
        public private(set) var count = 0

        /// The maximum number of files to show to the user.
        static let maxFiles = 20

        mutating func add(_ file: SkippedFile) {
            // An archive or a list reports a hidden folder for each of its files.
            guard file.reason != .hidden || !files.contains(file) else { return }
            count += 1
            if files.count < Self.maxFiles { files.append(file) }
        }

        mutating func add(_ others: CappedList) {
            count += others.count
            files += others.files.prefix(Self.maxFiles - files.count)
        }
    }

    /// The files that were probably meant to be served.
    public private(set) var problems = CappedList()
    /// The files that are never served by design, apart from common clutter.
    public private(set) var ignored = CappedList()
    /// The number of common hidden entries such as `.git` and `.DS_Store`, not counting their contents.
    public private(set) var clutterCount = 0
    /// The names from the markers of ``OuterRules``, which don't count as skipped files.
    private(set) var outerRules: Set<String> = []

    /// Creates an empty summary.
    public init() {}

    /// Whether a file kept changing, so that a later import may succeed in reading it.
    public private(set) var hasChangingFiles = false

    /// The total number of skipped files.
    public var count: Int { problems.count + ignored.count + clutterCount }

    /// Merges another summary into this one.
    public mutating func add(_ other: SkipSummary) {
        problems.add(other.problems)
        ignored.add(other.ignored)
        clutterCount += other.clutterCount
        outerRules.formUnion(other.outerRules)
        hasChangingFiles = hasChangingFiles || other.hasChangingFiles
    }

    /// Adds a skipped file to its category.
    public mutating func add(_ file: SkippedFile) {
        if file.reason == .changing { hasChangingFiles = true }
        if file.reason.isProblem {
            problems.add(file)
        } else if let name = OuterRules.name(markedBy: file.path) {
            outerRules.insert(name)
        } else if file.isClutter {
            clutterCount += 1
        } else {
            ignored.add(file)
        }
    }
}
