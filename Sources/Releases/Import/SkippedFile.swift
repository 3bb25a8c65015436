/// Something in the site's directory that is not part of the site.
public struct SkippedFile: Sendable, Hashable, Codable, CustomStringConvertible {
    /// Why it was left out.
    public enum Reason: Hashable, Codable, Sendable {
        /// Its name starts with a dot and is not `.well-known`: `.git`, `.env`, `.DS_Store`.
        case hidden
        /// It is a symbolic link to something that is not in the site's directory.
        case leadsOutside
        /// It is a symbolic link to something hidden.
        case leadsToHidden
        /// It is a symbolic link that can't be followed; the number is that of the system's error.
        case leadsNowhere(Int32)
        /// It is a symbolic link to a directory that it is in itself.
        case leadsInCircles
        /// It is a symbolic link, and with the files that it leads to the site would be too large.
        case leadsToTooMany
        /// It is a socket, a pipe or a device.
        case special
        /// Its name is not UTF-8, so no URL leads to it.
        case nameNotUTF8
        /// It is `lost+found`, which belongs to the file system.
        case fileSystem
        /// It can't be read; the number is that of the system's error.
        case unreadable(Int32)
        /// It kept changing while it was read.
        case changing
        /// Its path is longer than ``Manifest/maximumPathBytes``.
        case pathTooLong
        /// An archive has it at a path that leads out of the site: one with `..` in it, or from the root of the file system.
        case outside

        /// Whether it is hidden by its name: all that starts with a dot is, but for `.well-known` (RFC 8615).
        static func isHiddenName(_ name: some StringProtocol) -> Bool {
            name.utf8.first == UInt8(ascii: ".") && name != ".well-known"
        }

        /// Whether somebody wanted it to be served, as far as one can tell, and should mend it.
        public var isProblem: Bool {
            switch self {
            case .unreadable, .changing, .pathTooLong, .outside: true
            default: false
            }
        }

        /// The reason for people, to be put behind the path.
        public var explanation: String {
            switch self {
            case .hidden: "hidden"
            case .leadsOutside: "a link that leads out of the site"
            case .leadsToHidden: "a link to a hidden file or folder"
            case .leadsNowhere(let code): "a broken link: \(errnoDescription(code))"
            case .leadsInCircles: "a link to a folder that contains it"
            case .leadsToTooMany: "a link to so many files that the site would be too large"
            case .special: "not a regular file"
            case .nameNotUTF8: "its name isn't UTF-8"
            case .fileSystem: "it belongs to the file system"
            case .unreadable(let code): "can't be read: \(errnoDescription(code))"
            case .changing: "it kept changing while it was being read"
            case .pathTooLong: "its path is longer than \(Manifest.maximumPathBytes) bytes"
            case .outside: "its path leads out of the site"
            }
        }
    }

    /// The path relative to the site's directory; bytes that are not UTF-8 are shown as �.
    public let path: String
    /// Why it was left out.
    public let reason: Reason

    /// This file, left out for this reason.
    public init(path: String, reason: Reason) {
        self.path = path
        self.reason = reason
    }

    /// The path and the reason, for people.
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
        ".editorconfig", ".nojekyll", ".sass-cache", ".jekyll-cache", ".hugo_build.lock",
    ]
}

/// All that a directory has and its site has not. Of a long list only the beginning is kept, and the count.
public struct SkipSummary: Sendable, Hashable {
    /// A list that may be longer than what is kept of it.
    public struct CappedList: Sendable, Hashable {
        /// The first of them, in the order of their paths.
        public private(set) var files: [SkippedFile] = []
        /// How many there are.
        public private(set) var count = 0

        /// As many as a person reads.
        static let maxFiles = 20

        mutating func add(_ file: SkippedFile) {
            count += 1
            if files.count < Self.maxFiles { files.append(file) }
        }

        mutating func add(_ others: CappedList) {
            count += others.count
            files += others.files.prefix(Self.maxFiles - files.count)
        }
    }

    /// What somebody wanted to be served, as far as one can tell.
    public private(set) var problems = CappedList()
    /// What is never served, but for what everybody has.
    public private(set) var ignored = CappedList()
    /// How many hidden files there are that everybody has, such as `.git` and `.DS_Store`; what is in them is not counted.
    public private(set) var clutterCount = 0

    /// Nothing.
    public init() {}

    /// Whether a file kept changing: it may be whole a moment later.
    public private(set) var hasChangingFiles = false

    /// How many there are in all.
    public var count: Int { problems.count + ignored.count + clutterCount }

    /// Adds all that another list has.
    public mutating func add(_ other: SkipSummary) {
        problems.add(other.problems)
        ignored.add(other.ignored)
        clutterCount += other.clutterCount
        hasChangingFiles = hasChangingFiles || other.hasChangingFiles
    }

    /// Adds one.
    public mutating func add(_ file: SkippedFile) {
        if file.reason == .changing { hasChangingFiles = true }
        if file.reason.isProblem {
            problems.add(file)
        } else if file.isClutter {
            clutterCount += 1
        } else {
            ignored.add(file)
        }
    }
}
