internal import Glibc

/// Follows the symbolic links of a site, as far as they lead to places in the site.
///
/// The system is asked where a link leads, and only the answer's name is used: that place is opened from the site's
/// directory on, step by step, following nothing. So a link or a directory that is exchanged in between can lead to another
/// place of the site, but never out of it. (The kernel's own way, `openat2`, refuses all absolute links.)
struct SymlinkResolver {
    private let root: Int32
    private let rootPath: Result<String, ErrnoError>
    /// Whether any link was followed.
    private(set) var hasFollowedLinks = false
    /// How many links to directories were followed.
    private(set) var directoryLinkCount = 0

    /// More links to directories are not followed: each level of links that lead to links may double the site.
    static let maxDirectoryLinks = 10_000

    /// `root` is the site's directory, which must stay open.
    init(_ root: borrowing OwnedFile) {
        self.root = root.fd
        rootPath = Self.realPath("/proc/self/fd/\(root.fd)")
    }

    /// Opens what a link leads to.
    mutating func follow(_ name: String, in directory: borrowing OwnedFile) -> OpenedEntry {
        let root: String
        switch rootPath {
        case .success(let path): root = path
        case .failure(let code): return .skipped(.leadsNowhere(code.rawValue))
        }
        switch Self.realPath("/proc/self/fd/\(directory.fd)/\(name)") {
        case .failure(let code): return .skipped(.leadsNowhere(code.rawValue))
        case .success(let target):
            let components = target.split(separator: "/")
            let base = root.split(separator: "/")
            guard components.starts(with: base, by: { $0.utf8.elementsEqual($1.utf8) }) else {
                return .skipped(.leadsOutside)
            }
            let relativePath = components.dropFirst(base.count)
            guard !relativePath.contains(where: SkippedFile.Reason.isHiddenName) else {
                return .skipped(.leadsToHidden)
            }
            hasFollowedLinks = true
            return open(relativePath)
        }
    }

    private mutating func open(_ components: ArraySlice<Substring>) -> OpenedEntry {
        var current = Self.openDirectory(".", in: root)
        for component in components.dropLast() {
            guard current.fd >= 0 else { break }
            current = Self.openDirectory(String(component), in: current.fd)
        }
        guard current.fd >= 0 else { return OpenedEntry.failure(-current.fd) }
        guard let last = components.last else {
            directoryLinkCount += 1
            return .directory(current)
        }
        let opened = OpenedEntry(String(last), in: current)
        if opened.isDirectory { directoryLinkCount += 1 }
        return opened
    }

    /// Opens a directory. Below zero is the number of the error, as the kernel itself has it.
    private static func openDirectory(_ name: String, in parent: Int32) -> OwnedFile {
        let fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        return OwnedFile(fd >= 0 ? fd : -errno)
    }

    /// The path without any links in it.
    private static func realPath(_ path: String) -> Result<String, ErrnoError> {
        guard let found = realpath(path, nil) else { return .failure(ErrnoError(errno)) }
        defer { free(found) }
        return .success(String(cString: found))
    }
}
