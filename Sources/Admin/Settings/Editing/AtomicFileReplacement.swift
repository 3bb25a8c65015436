internal import Glibc
internal import LinuxPlatform
internal import SystemPackage

/// Replaces a user's file through an `AtomicFile`, and keeps its owner and mode.
///
/// `commit` renames it into place, so a power cut leaves either the old or the new file. An error leaves the old one.
public struct AtomicFileReplacement {
    private let file: AtomicFile

    /// Writes `bytes` to the temporary file. A new file is owner-only because it may hold a secret; an existing file
    /// keeps its mode, minus access for others. Symbolic links are followed, not replaced.
    public init(of path: String, with bytes: [UInt8]) throws(FileEditError) {
        let path = RealPath.resolve(path)
        do throws(SystemError) { file = try AtomicFile(path, temporary: "\(path).new-\(getpid())") } catch {
            throw Self.failure("create a file next to \(path)", error.code)
        }
        copyOwnerAndMode()
        do throws(SystemError) { try file.finish(with: bytes) } catch {
            throw Self.failure(error.operation, error.code)
        }
    }

    /// Renames the temporary file over the target and syncs the directory.
    public func commit() throws(FileEditError) {
        do throws(SystemError) { try file.commit() } catch { throw Self.failure(error.operation, error.code) }
    }

    /// Deletes the temporary file and leaves the target unchanged.
    public func discard() { file.discard() }

    private func copyOwnerAndMode() {
        if let status = try? Stat(file.path).rawValue {
            // Errors are ignored because FAT has no owners or modes. Access for others is removed to protect the key.
            _ = fchmod(file.descriptor, status.st_mode & 0o7770)
            // The daemon read such a file through the "other" bits, so it needs group access now.
            let isWorldReadable = status.st_gid == 0 && status.st_mode & S_IROTH != 0
            _ = fchown(
                file.descriptor, status.st_uid,
                (isWorldReadable ? getgrnam("bramble")?.pointee.gr_gid : nil) ?? status.st_gid)
        }
    }

    private static func failure(_ operation: String, _ number: Int32) -> FileEditError {
        let code = Errno(rawValue: number)
        let isDenied = [.permissionDenied, .notPermitted, .readOnlyFileSystem].contains(code)
        let advice = isDenied ? " Use sudo, or check that the disk isn't mounted read-only." : ""
        return FileEditError("can't \(operation): \(code).\(advice)")
    }
}
