internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import SystemPackage

/// Opens an SD card's boot partition, and turns file errors into user-facing messages.
enum CardAccess {
    /// Opens the boot partition at `path`, which is an image, a block device or a mount point.
    static func openBootPartition(_ path: String) throws(FileEditError) -> any BootPartition {
        let type: FileType
        do { type = try Stat(path).type } catch { throw makeError("open", path, error.rawValue) }
        switch type {
        case .directory: return try MountedBootPartition(path)
        case .regular, .blockSpecial: return try UnmountedBootPartition(path)
        default:
            throw FileEditError(
                "\(path) isn't an image, a card, or the folder where a card's first partition is mounted.")
        }
    }

    /// Reads a small file; nil if it doesn't exist.
    static func contents(of path: String) throws(FileEditError) -> [UInt8]? {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try WholeFile.read(path, limit: ConfigurationFile.maxSize + 1)
        } catch {
            if error.code == ENOENT { return nil }
            throw makeError("read", path, error.code)
        }
        guard bytes.count <= ConfigurationFile.maxSize else {
            throw FileEditError("\(path) is larger than \(ConfigurationFile.maxSize >> 20) MiB. Check the path.")
        }
        return bytes
    }

    /// The error of the last system call. `errno` is read before `path` is evaluated, which could overwrite it.
    static func lastError(_ verb: String, _ path: @autoclosure () -> String) -> FileEditError {
        let code = errno
        return makeError(verb, path(), code)
    }

    private static func makeError(_ verb: String, _ path: String, _ code: Int32) -> FileEditError {
        let advice =
            switch code {
            case EACCES, EPERM: " Use sudo, or allow this user to write it."
            case EROFS:
                " It is mounted read-only (for a folder, try mount -o remount,rw), or write-protected: some cards and "
                    + "card readers have a switch for that."
            case EBUSY:
                " It is mounted, or another program is using it. If it is mounted, use the folder of its first partition instead."
            default: ""
            }
        return FileEditError("can't \(verb) \(path): \(Errno(rawValue: code)).\(advice)")
    }

    /// The error for a card that another run of the command has locked.
    static func lockedError(_ path: String) -> FileEditError {
        FileEditError(
            "another `bramble image customize` is writing to \(path). Wait until it has finished, then try again.")
    }
}
