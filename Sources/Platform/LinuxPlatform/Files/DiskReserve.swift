internal import CLinux
internal import Glibc
internal import Synchronization

/// Spare files with preallocated blocks, in the folder `reserve` of the data directory. Calls block.
///
/// A writer renames a spare, writes into its blocks, and returns the file that it replaces. No block or inode is free
/// in between, so a process that keeps filling the disk can't take them, even as root. The contents mean nothing.
public struct DiskReserve: Sendable {
    private let directory: String
    private let slots: [String]

    private static let lock = Mutex(())
    /// tmpfs allocates all or nothing, so a spare grows in steps.
    private static let step: UInt64 = 4 << 20

    /// Describes the spares `NAME-0`, `NAME-1` and so on. Creates nothing.
    public init(_ name: String, count: Int, in dataDirectory: String) {
        directory = dataDirectory + "/reserve"
        slots = (0..<count).map { "\(dataDirectory)/reserve/\(name)-\($0)" }
    }

    /// The spares for state files. On a full disk, one is used up whenever a file outgrows all that were returned.
    public static func state(in dataDirectory: String) -> DiskReserve {
        DiskReserve("state", count: 32, in: dataDirectory)
    }

    /// The size of the file system; 0 if it is unknown.
    public var diskBytes: UInt64 {
        var status = statvfs()
        return statvfs(directory.parentDirectory, &status) == 0 ? UInt64(status.f_blocks) &* UInt64(status.f_frsize) : 0
    }

    /// The bytes that are allocated to a file; nil if it is no regular file, or has other names.
    public static func capacity(of path: String) -> UInt64? {
        var status = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_nlink == 1 else { return nil }
        return UInt64(status.st_blocks) * 512
    }

    /// Creates and grows spares, as far as `headroom` bytes stay free.
    /// - Parameter count: How many, at most.
    public func fill(to size: UInt64, count: Int, leaving headroom: UInt64 = 0) {
        Self.lock.withLock { _ in
            mkdir(directory, 0o700)
            let largestFirst = slots.map { (Self.capacity(of: $0) ?? 0, $0) }.sorted(by: >)
            for (capacity, slot) in largestFirst.prefix(max(0, count)) where capacity < size {
                let free = Directory.freeBytes(in: directory) ?? 0
                guard free > headroom else { return }
                if Self.capacity(of: slot) == nil { unlink(slot) }
                let file = open(slot, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
                guard file >= 0 else { continue }
                Self.allocate(min(size, capacity + free - headroom), to: file)
                close(file)
            }
        }
    }

    /// Moves the smallest spare that holds `size` bytes to `path`, or the largest for nil. Returns whether there was one.
    @discardableResult
    public func take(holding size: UInt64?, as path: String) -> Bool {
        Self.lock.withLock { _ in
            let spares = slots.compactMap { slot in Self.capacity(of: slot).map { ($0, slot) } }.sorted(by: <)
            let spare = if let size { spares.first { $0.0 >= size } } else { spares.last }
            return spare.map { rename($0.1, path) == 0 } ?? false
        }
    }

    /// Makes a file a spare, or deletes it if none is missing.
    /// - Parameter erase: Gets its descriptor once the removal of its former name is durable.
    public func recycle(_ path: String, erase: (Int32) -> Void = DiskReserve.zero) {
        Self.lock.withLock { _ in
            guard Self.capacity(of: path) != nil, access(path, W_OK) == 0,
                let slot = slots.first(where: { Self.capacity(of: $0) ?? 0 == 0 }), rename(path, slot) == 0
            else { return _ = unlink(path) }
            guard (try? AtomicFile.syncDirectory(of: path)) != nil else { return _ = unlink(slot) }
            let file = open(slot, O_WRONLY | O_CLOEXEC | O_NOFOLLOW)
            guard file >= 0 else { return }
            erase(file)
            close(file)
        }
    }

    /// Overwrites a small file, which may hold secrets, without freeing a block.
    public static func zero(_ file: Int32) {
        let count = max(0, Int(lseek(file, 0, Int32(SEEK_END))))
        _ = pwrite(file, [UInt8](repeating: 0, count: count), count, 0)
    }

    /// Shortens a file, and allocates its blocks again, unless another process is faster. Returns false on failure.
    @discardableResult
    public static func truncate(_ file: Int32, to size: UInt64) -> Bool {
        var status = stat()
        guard fstat(file, &status) == 0 else { return false }
        guard status.st_size > size else { return true }
        guard ftruncate(file, off_t(size)) == 0 else { return false }
        allocate(UInt64(status.st_blocks) * 512, to: file)
        return true
    }

    private static func allocate(_ size: UInt64, to file: Int32) {
        guard bramble_preallocate(file, Int(size)) != 0 else { return }
        for length in stride(from: step, to: size, by: Int(step)) where bramble_preallocate(file, Int(length)) != 0 {
            return
        }
    }
}
