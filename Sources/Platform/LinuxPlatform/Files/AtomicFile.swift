internal import CLinux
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
    /// Where the temporary file is from, if the disk was full.
    private let reserve: DiskReserve?

    /// Creates the temporary file, in place of a leftover. It is `PATH.new` by default, which allows one writer.
    public init(_ path: String, temporary: String? = nil, mode: UInt32 = 0o600) throws(SystemError) {
        let temporary = temporary ?? path + ".new"
        unlink(temporary)
        let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard file >= 0 else { throw .fromErrno("write \(path)") }
        (self.path, self.temporary, descriptor, reserve) = (path, temporary, file, nil)
    }

    private init?(_ path: String, size: Int, capacity: Int, mode: UInt32, from reserve: DiskReserve) {
        let temporary = path + ".new"
        guard reserve.take(holding: UInt64(capacity), as: temporary) else { return nil }
        let file = open(temporary, O_WRONLY | O_CLOEXEC)
        (self.path, self.temporary, descriptor, self.reserve) = (path, temporary, file, reserve)
        // Truncating also frees the blocks that are preallocated beyond the end.
        guard fchmod(file, mode) == 0, lseek(file, 0, Int32(SEEK_END)) <= size || ftruncate(file, off_t(size)) == 0,
            lseek(file, 0, Int32(SEEK_SET)) == 0
        else { return nil }
    }

    /// Returns a file with these bytes that is ready to commit. On a full disk it uses the reserve.
    public static func prepare(_ bytes: [UInt8], for path: String, mode: UInt32, reserve: DiskReserve)
        throws(SystemError) -> AtomicFile
    {
        do {
            let file = try AtomicFile(path, mode: mode)
            try file.finish(with: bytes)
            return file
        } catch {
            guard [ENOSPC, EDQUOT].contains(error.code) else { throw error }
            // The capacity of a fragmented file includes the block with its extents.
            for size in [bytes.count, bytes.count + 4096] {
                guard let file = AtomicFile(path, size: bytes.count, capacity: size, mode: mode, from: reserve) else {
                    break
                }
                if (try? file.finish(with: bytes)) != nil { return file }
            }
            throw error
        }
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
    public func commit() throws(SystemError) {
        // After an exchange, the old file is the temporary one, and goes to the reserve.
        guard reserve != nil, bramble_exchange_files(temporary, path) == 0 else {
            return try Self.move(temporary, to: path)
        }
        try Self.syncDirectory(of: path)
    }

    /// Deletes the temporary file. Safe to call from any thread.
    public func discard() { if let reserve { reserve.recycle(temporary) } else { unlink(temporary) } }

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

    /// Durably removes a file, if it exists. Its blocks go to `reserve` if that lacks a spare.
    public static func remove(_ path: String, into reserve: DiskReserve? = nil) throws(SystemError) {
        if let reserve, access(path, F_OK) == 0 {
            reserve.recycle(path)
            try syncDirectory(of: path)
        }
        if unlink(path) == 0 { return try syncDirectory(of: path) }
        if errno != ENOENT { throw .fromErrno("remove \(path)") }
    }

    static func syncDirectory(of path: String) throws(SystemError) {
        let directory = open(path.parentDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if directory >= 0 { close(directory) } }
        // A user's directory may be write-only, or on a file system that can't sync directories.
        guard directory >= 0 && fsync(directory) == 0 || errno == EACCES || errno == EINVAL else {
            throw .fromErrno("sync \(path.parentDirectory)")
        }
    }
}
