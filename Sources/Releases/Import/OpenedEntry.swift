internal import CLinux
internal import Glibc

/// What came of opening a name in a site's directory.
enum OpenedEntry: ~Copyable {
    case file(OwnedFile)
    case directory(OwnedFile)
    /// It is a symbolic link, which was not followed.
    case symlink
    /// It can't be part of a site.
    case skipped(SkippedFile.Reason)
    /// It is not there any more.
    case missing
    case failed(ErrnoError)

    /// Opens a name without following it.
    init(_ name: String, in directory: borrowing OwnedFile) {
        // Looked at before it is opened: to open some devices is to act on them.
        var status = stat()
        guard fstatat(directory.fd, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            self = Self.failure(errno)
            return
        }
        switch status.st_mode & S_IFMT {
        case S_IFREG, S_IFDIR: break
        case S_IFLNK:
            self = .symlink
            return
        default:
            self = .skipped(.special)
            return
        }
        let fd = openat(directory.fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
        self = fd >= 0 ? Self.opened(OwnedFile(fd)) : Self.failure(errno)
    }

    /// Whether it is an open directory.
    var isDirectory: Bool {
        switch self {
        case .directory: true
        default: false
        }
    }

    private static func opened(_ file: consuming OwnedFile) -> OpenedEntry {
        switch file.status() {
        case .failure(let code): return .failed(code)
        case .success(let status):
            switch status.st_mode & S_IFMT {
            case S_IFREG: return .file(file)
            case S_IFDIR: return .directory(file)
            default: return .skipped(.special)
            }
        }
    }

    /// What the number of an error says of a name.
    static func failure(_ code: Int32) -> OpenedEntry {
        switch code {
        case ENOENT: .missing
        case ELOOP: .symlink
        default: .failed(ErrnoError(code))
        }
    }
}

/// Which file it is, whatever its path.
struct FileIdentity: Hashable {
    let device: UInt64
    let inode: UInt64

    init(_ status: stat) {
        device = UInt64(status.st_dev)
        inode = UInt64(status.st_ino)
    }
}
