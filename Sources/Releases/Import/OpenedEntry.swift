internal import CLinux
internal import Glibc

/// The result of opening a directory entry without following symbolic links.
enum OpenedEntry: ~Copyable {
    case file(OwnedFile)
    case directory(OwnedFile)
    /// A symbolic link, which was not followed.
    case symlink
    /// An entry that can't be part of a site.
    case skipped(SkippedFile.Reason)
    /// The entry doesn't exist.
    case missing
    case failed(ErrnoError)

    /// Opens the entry `name` in `directory`.
    init(_ name: String, in directory: borrowing OwnedFile) {
        // Check the type before opening, because opening some devices has side effects.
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

    /// Whether the entry is an open directory.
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

    /// Maps an `errno` value to a result.
    static func failure(_ code: Int32) -> OpenedEntry {
        switch code {
        case ENOENT: .missing
        case ELOOP: .symlink
        default: .failed(ErrnoError(code))
        }
    }
}

/// Identifies a file by device and inode, independent of its path.
struct FileIdentity: Hashable {
    let device: UInt64
    let inode: UInt64

    init(_ status: stat) {
        device = UInt64(status.st_dev)
        inode = UInt64(status.st_ino)
    }
}
