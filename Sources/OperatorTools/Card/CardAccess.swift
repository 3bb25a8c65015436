internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Finds out what a person has named: an image, a card, or a folder.
enum CardPlaces {
    /// The first partition at `path`.
    static func open(_ path: String) throws(FileRefusal) -> any CardFiles {
        var status = stat()
        guard stat(path, &status) == 0 else { throw current("open", path) }
        switch status.st_mode & S_IFMT {
        case S_IFDIR: return try CardFolder(path)
        case S_IFREG, S_IFBLK: return try CardDisk(path)
        default:
            throw FileRefusal(
                "\(path) isn't an image, a card, or the folder where a card's first partition is mounted.")
        }
    }

    /// The bytes of a small file; nil if there is none.
    static func bytes(of path: String) throws(FileRefusal) -> [UInt8]? {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try WholeFile.read(path, limit: ConfigurationFile.largest + 1)
        } catch {
            if error.code == ENOENT { return nil }
            throw failure("read", path, error.code)
        }
        guard bytes.count <= ConfigurationFile.largest else {
            throw FileRefusal("\(path) is larger than \(ConfigurationFile.largest >> 20) MiB. Check the path.")
        }
        return bytes
    }

    /// The failure of the last call, whose error number is read before the path is put together.
    static func current(_ verb: String, _ path: @autoclosure () -> String) -> FileRefusal {
        let code = errno
        return failure(verb, path(), code)
    }

    private static func failure(_ verb: String, _ path: String, _ code: Int32) -> FileRefusal {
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
        let reason = SystemError(call: "", code: code).reason
        return FileRefusal("can't \(verb) \(path): \(reason).\(advice)")
    }

    static func isInUse(_ path: String) -> FileRefusal {
        FileRefusal(
            "another `bramble image customize` is writing to \(path). Wait until it has finished, then try again.")
    }
}
