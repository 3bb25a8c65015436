internal import Glibc
internal import LinuxPlatform

/// A file's new content, on disk beside it: `commit` puts it in the file's place in one step, so that a cut of power
/// leaves the old file or the new one. What it refuses leaves the file as it was.
public struct FileReplacement {
    private let path: String
    private let temporary: String

    /// Writes the content to disk. A file that is made new is for its owner only, as it may hold a secret; another keeps
    /// its mode. A symbolic link stays one.
    public init(of path: String, with bytes: [UInt8]) throws(FileRefusal) {
        self.path = RealPath.of(path)
        temporary = "\(self.path).new-\(getpid())"
        let number = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard number >= 0 else { throw Self.failure("create a file next to \(path)") }
        do throws(FileRefusal) {
            try Self.write(bytes, to: Descriptor(owning: number), as: self.path)
        } catch {
            unlink(temporary)
            throw error
        }
    }

    /// Puts it in the file's place.
    public func commit() throws(FileRefusal) {
        guard rename(temporary, path) == 0 else {
            let failure = Self.failure("replace \(path)")
            abandon()
            throw failure
        }
        let number = open(path.parentDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard number >= 0 else { return }
        _ = fsync(number)
        close(number)
    }

    /// Leaves the file as it was.
    public func abandon() { unlink(temporary) }

    private static func write(_ bytes: [UInt8], to file: consuming Descriptor, as path: String) throws(FileRefusal) {
        var status = stat()
        if stat(path, &status) == 0 {
            // On a FAT partition there are no owners and modes: what cannot be kept there is not lost. A key is nobody else's.
            _ = fchmod(file.number, status.st_mode & 0o7770)
            // The daemon has read such a file as one of the others, and must still be able to.
            let isForAll = status.st_gid == 0 && status.st_mode & S_IROTH != 0
            _ = fchown(
                file.number, status.st_uid, (isForAll ? getgrnam("bramble")?.pointee.gr_gid : nil) ?? status.st_gid)
        }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file.number, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else {
                if count == 0 { errno = ENOSPC }
                throw failure("write \(path)")
            }
            rest = rest.dropFirst(count)
        }
        guard fsync(file.number) == 0 else { throw failure("write \(path)") }
    }

    private static func failure(_ call: @autoclosure () -> String) -> FileRefusal {
        let code = errno
        let advice =
            [EACCES, EPERM, EROFS].contains(code) ? " Use sudo, or check that the disk isn't mounted read-only." : ""
        return FileRefusal("can't \(call()): \(SystemError(call: "", code: code).reason).\(advice)")
    }
}
