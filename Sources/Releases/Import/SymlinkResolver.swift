internal import Glibc

/// Follows the symbolic links of a site, as far as they lead to places in the site.
///
/// The system is asked where a link leads, and only the answer's name is used: that place is opened from the site's
/// directory on, step by step, following nothing. So a link or a directory that is exchanged in between can lead to another
/// place of the site, but never out of it. (The kernel's own way, `openat2`, refuses all absolute links.)
struct SiteLinks {
    private let root: Int32
    private let rootPath: Result<String, SystemCode>
    /// Whether any link was followed.
    private(set) var haveFollowed = false
    /// How many links to directories were followed.
    private(set) var followed = 0

    /// More links to directories are not followed: each level of links that lead to links may double the site.
    static let most = 10_000

    /// `root` is the site's directory, which must stay open.
    init(_ root: borrowing OwnedFile) {
        self.root = root.number
        rootPath = Self.realPath("/proc/self/fd/\(root.number)")
    }

    /// Opens what a link leads to.
    mutating func follow(_ name: String, in directory: borrowing OwnedFile) -> Opening {
        let root: String
        switch rootPath {
        case .success(let path): root = path
        case .failure(let code): return .leftOut(.leadsNowhere(code.number))
        }
        switch Self.realPath("/proc/self/fd/\(directory.number)/\(name)") {
        case .failure(let code): return .leftOut(.leadsNowhere(code.number))
        case .success(let target):
            let steps = target.split(separator: "/")
            let base = root.split(separator: "/")
            guard steps.starts(with: base, by: { $0.utf8.elementsEqual($1.utf8) }) else {
                return .leftOut(.leadsOutside)
            }
            let place = steps.dropFirst(base.count)
            guard !place.contains(where: SkippedFile.Reason.hides) else { return .leftOut(.leadsToHidden) }
            haveFollowed = true
            return open(place)
        }
    }

    private mutating func open(_ steps: ArraySlice<Substring>) -> Opening {
        var place = Self.directory(".", in: root)
        for step in steps.dropLast() {
            guard place.number >= 0 else { break }
            place = Self.directory(String(step), in: place.number)
        }
        guard place.number >= 0 else { return Opening.failure(-place.number) }
        guard let last = steps.last else {
            followed += 1
            return .directory(place)
        }
        let opened = Opening(String(last), in: place)
        if opened.isDirectory { followed += 1 }
        return opened
    }

    /// Opens a directory. Below zero is the number of the error, as the kernel itself has it.
    private static func directory(_ name: String, in parent: Int32) -> OwnedFile {
        let number = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        return OwnedFile(number >= 0 ? number : -errno)
    }

    /// The path without any links in it.
    private static func realPath(_ path: String) -> Result<String, SystemCode> {
        guard let found = realpath(path, nil) else { return .failure(SystemCode(errno)) }
        defer { free(found) }
        return .success(String(cString: found))
    }
}
