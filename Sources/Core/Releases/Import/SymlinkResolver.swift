internal import Glibc
internal import SystemPackage

/// Follows a site's symbolic links, but only to targets inside the site.
///
/// `realpath` resolves the link, and the resulting path is then opened from the site's root, one component at a time,
/// without following links. If a link or directory is swapped in between, the result may be another file of the site,
/// but never one outside it. (`openat2` is no alternative, because it rejects all absolute links.)
struct SymlinkResolver {
    private let root: Int32
    /// The root's canonical path, or the error from resolving it.
    private let rootPath: Result<String, Errno>
    /// Whether any link was followed.
    private(set) var hasFollowedLinks = false
    /// The number of links to directories followed so far.
    private(set) var directoryLinkCount = 0

    /// The maximum number of directory links to follow. Each level of nested links can double the site.
    static let maxDirectoryLinks = 10_000

    /// `root` is the site's directory, which must stay open.
    init(_ root: borrowing OwnedFile) {
        self.root = root.fd
        rootPath = Self.realPath("/proc/self/fd/\(root.fd)")
    }

    /// Opens the target of the link `name`.
    mutating func follow(_ name: String, in directory: borrowing OwnedFile) -> OpenedEntry {
        let root: String
        switch rootPath {
        case .success(let path): root = path
        case .failure(let code): return .skipped(.brokenSymlink(code.rawValue))
        }
        switch Self.realPath("/proc/self/fd/\(directory.fd)/\(name)") {
        case .failure(let code): return .skipped(.brokenSymlink(code.rawValue))
        case .success(let target):
            let components = target.split(separator: "/")
            let base = root.split(separator: "/")
            guard components.starts(with: base, by: { $0.utf8.elementsEqual($1.utf8) }) else {
                return .skipped(.symlinkOutsideSite)
            }
            let relativePath = components.dropFirst(base.count)
            guard !relativePath.contains(where: SkippedFile.Reason.isHiddenName) else {
                return .skipped(.symlinkToHidden)
            }
            hasFollowedLinks = true
            return open(relativePath)
        }
    }

    /// Opens a path relative to the root without following links, and counts it if it is a directory.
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

    /// Opens a directory. On failure the descriptor is the negated `errno`, as in raw system calls.
    private static func openDirectory(_ name: String, in parent: Int32) -> OwnedFile {
        let fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        return OwnedFile(fd >= 0 ? fd : -errno)
    }

    /// Resolves all symbolic links in `path`.
    private static func realPath(_ path: String) -> Result<String, Errno> {
        guard let found = realpath(path, nil) else { return .failure(Errno(rawValue: errno)) }
        defer { free(found) }
        return .success(String(cString: found))
    }
}
