internal import CLinux
internal import Glibc
internal import SystemPackage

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
    case failed(Errno)

    /// Opens the entry `name` in `directory`.
    init(_ name: String, in directory: borrowing OwnedFile) {
        // Check the type before opening, because opening some devices has side effects.
        let type: FileType
        let parent = FileDescriptor(rawValue: directory.fd)
        do { type = try Stat(name, relativeTo: parent, flags: .symlinkNoFollow).type } catch {
            self = Self.failure(error.rawValue)
            return
        }
        switch type {
        case .regular, .directory: break
        case .symbolicLink:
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
        let type: FileType
        do { type = try file.status().type } catch { return .failed(error) }
        switch type {
        case .regular: return .file(file)
        case .directory: return .directory(file)
        default: return .skipped(.special)
        }
    }

    /// Maps an `errno` value to a result.
    static func failure(_ code: Int32) -> OpenedEntry {
        switch code {
        case ENOENT: .missing
        case ELOOP: .symlink
        default: .failed(Errno(rawValue: code))
        }
    }
}

/// Identifies a file by device and inode, independent of its path.
struct FileIdentity: Hashable {
    let device: DeviceID
    let inode: Inode

    init(_ status: Stat) { (device, inode) = (status.deviceID, status.inode) }
}
