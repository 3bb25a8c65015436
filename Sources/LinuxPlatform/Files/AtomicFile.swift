internal import Glibc
internal import SystemPackage

/// A temporary file that replaces its target once it is complete, so that a power cut leaves the old or the new file.
/// It is deleted unless it has been committed.
public final class AtomicFile: Sendable {
    /// The target.
    public let path: String
    /// The descriptor to write to.
    public let descriptor: Int32
    private let temporary: String

    /// Creates the temporary file, in place of a leftover. It is `PATH.new` by default, which allows one writer.
    public init(_ path: String, temporary: String? = nil, mode: UInt32 = 0o600) throws(SystemError) {
        let temporary = temporary ?? path + ".new"
        unlink(temporary)
        let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard file >= 0 else { throw .fromErrno("write \(path)") }
        (self.path, self.temporary, descriptor) = (path, temporary, file)
    }

    deinit {
        close(descriptor)
        discard()
    }

    /// Appends `bytes`, and syncs all that has been written.
    public func finish(with bytes: [UInt8] = []) throws(SystemError) {
        do { try FileDescriptor(rawValue: descriptor).writeAll(bytes) } catch {
            throw SystemError(operation: "write \(path)", code: (error as? Errno ?? .ioError).rawValue)
        }
        try check(fsync(descriptor), "write \(path)")
    }

    /// Durably replaces the target. Call `finish` first.
    public func commit() throws(SystemError) { try Self.move(temporary, to: path) }

    /// Deletes the temporary file. Safe to call from any thread.
    public func discard() { unlink(temporary) }

    /// Durably creates or replaces a file.
    public static func write(_ bytes: [UInt8], to path: String, temporary: String? = nil) throws(SystemError) {
        let file = try AtomicFile(path, temporary: temporary)
        try file.finish(with: bytes)
        try file.commit()
    }

    /// Durably renames a file, link or directory whose contents are synced.
    public static func move(_ source: String, to path: String) throws(SystemError) {
        try check(rename(source, path), "replace \(path)")
        try syncDirectory(of: path)
    }

    /// Durably removes a file, if it exists.
    public static func remove(_ path: String) throws(SystemError) {
        if unlink(path) == 0 { return try syncDirectory(of: path) }
        if errno != ENOENT { throw .fromErrno("remove \(path)") }
    }

    private static func syncDirectory(of path: String) throws(SystemError) {
        let directory = open(path.parentDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if directory >= 0 { close(directory) } }
        // A user's directory may be write-only, or on a file system that can't sync directories.
        guard directory >= 0 && fsync(directory) == 0 || errno == EACCES || errno == EINVAL else {
            throw .fromErrno("sync \(path.parentDirectory)")
        }
    }
}
