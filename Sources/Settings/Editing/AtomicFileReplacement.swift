internal import Glibc
internal import LinuxPlatform
internal import SystemPackage

/// Replaces a file atomically through a temporary file in the same directory.
///
/// `commit` renames it into place, so a power cut leaves either the old or the new file. An error leaves the old one.
public struct AtomicFileReplacement {
    private let path: String
    private let temporaryPath: String

    /// Writes `bytes` to the temporary file. A new file is owner-only because it may hold a secret; an existing file
    /// keeps its mode, minus access for others. Symbolic links are followed, not replaced.
    public init(of path: String, with bytes: [UInt8]) throws(FileEditError) {
        self.path = RealPath.resolve(path)
        temporaryPath = "\(self.path).new-\(getpid())"
        let descriptor = open(temporaryPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.errnoError("create a file next to \(path)") }
        do throws(FileEditError) {
            try Self.write(bytes, to: Descriptor(owning: descriptor), as: self.path)
        } catch {
            unlink(temporaryPath)
            throw error
        }
    }

    /// Renames the temporary file over the target and syncs the directory.
    public func commit() throws(FileEditError) {
        guard rename(temporaryPath, path) == 0 else {
            let failure = Self.errnoError("replace \(path)")
            discard()
            throw failure
        }
        let descriptor = open(path.parentDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        _ = fsync(descriptor)
        close(descriptor)
    }

    /// Deletes the temporary file and leaves the target unchanged.
    public func discard() { unlink(temporaryPath) }

    private static func write(_ bytes: [UInt8], to file: consuming Descriptor, as path: String) throws(FileEditError) {
        if let status = try? Stat(path).rawValue {
            // Errors are ignored because FAT has no owners or modes. Access for others is removed to protect the key.
            _ = fchmod(file.rawValue, status.st_mode & 0o7770)
            // The daemon read such a file through the "other" bits, so it needs group access now.
            let isWorldReadable = status.st_gid == 0 && status.st_mode & S_IROTH != 0
            _ = fchown(
                file.rawValue, status.st_uid,
                (isWorldReadable ? getgrnam("bramble")?.pointee.gr_gid : nil) ?? status.st_gid)
        }
        do { try FileDescriptor(rawValue: file.rawValue).writeAll(bytes) } catch {
            throw errnoError("write \(path)", error as? Errno ?? .ioError)
        }
        guard fsync(file.rawValue) == 0 else { throw errnoError("write \(path)") }
    }

    /// `operation` is evaluated after `errno` is read, because it could overwrite it.
    private static func errnoError(
        _ operation: @autoclosure () -> String, _ code: Errno = Errno(rawValue: errno)
    ) -> FileEditError {
        let isDenied = [.permissionDenied, .notPermitted, .readOnlyFileSystem].contains(code)
        let advice = isDenied ? " Use sudo, or check that the disk isn't mounted read-only." : ""
        return FileEditError("can't \(operation()): \(code).\(advice)")
    }
}
