internal import Glibc

/// A file's content in the store, not yet assigned to a path.
public struct StoredFile: Hashable, Sendable {
    /// The hash of the content.
    public let object: ObjectID
    /// The size of the content in bytes.
    public let size: UInt64
}

// Streamed input, such as the entries of an archive.
extension SiteAssembler {
    /// Stores the bytes that `read` produces.
    ///
    /// `read` writes into the given buffer and returns the byte count, 0 at the end, or nil on error, in which case
    /// this method returns nil too. Archives can expand to any size, so some disk space is always left free for the
    /// rest of the node.
    public mutating func store(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError) -> StoredFile? {
        var spaceError: ImportError?
        let stored = try importer.store { buffer in
            if let failure = diskSpaceGuard.checkSpace(forWriting: buffer.count) {
                spaceError = failure
                return nil
            }
            return read(buffer)
        }
        if let spaceError { throw spaceError }
        return stored
    }

    /// Adds stored content to the site at `path`.
    public mutating func add(_ file: StoredFile, at path: String) throws(ImportError) {
        try importer.addEntry(path, file.object, file.size)
    }

    /// Records files that the caller has skipped.
    public mutating func recordSkipped(_ others: SkipSummary) { skipTracker.add(others) }

    /// Copies a stream to an unlinked temporary file, for archive formats that need seeking.
    ///
    /// `read` works as in ``store(_:)``; returns nil if it fails. The caller must close the descriptor.
    public mutating func spoolToTemporaryFile(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError)
        -> Int32?
    {
        do throws(StoreError) {
            return try spool(read)
        } catch {
            throw .store(error)
        }
    }

    private mutating func spool(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(StoreError) -> Int32? {
        let directory = importer.store.directory
        let file = try directory.createTemporary()
        let readHandle = OwnedFile(Glibc.open(directory.path + "/" + file.name, O_RDONLY | O_CLOEXEC))
        let code = errno
        try directory.remove(file.name)
        guard readHandle.fd >= 0 else { throw directory.error("open", file.name, code) }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
        defer { buffer.deallocate() }
        while true {
            if case .store(let error) = diskSpaceGuard.checkSpace(forWriting: buffer.count) { throw error }
            guard let count = read(buffer) else { return nil }
            if count == 0 { return readHandle.takeDescriptor() }
            try directory.write(UnsafeRawBufferPointer(rebasing: buffer[..<count]), to: file)
        }
    }
}

/// Keeps a reserve of free disk space during an import.
struct DiskSpaceGuard {
    private let path: String
    /// The number of bytes that may still be written before free space is checked again.
    private var bytesUntilCheck = 0

    private static let checkIntervalBytes = 4 << 20
    /// The space to keep free. On a small disk, 5% of its size is used instead.
    private static let reservedBytes: UInt64 = 64 << 20

    init(on path: String) { self.path = path }

    /// Accounts for `bytes` about to be written, and returns an error if the disk is too full.
    mutating func checkSpace(forWriting bytes: Int) -> ImportError? {
        bytesUntilCheck -= bytes
        guard bytesUntilCheck < 0 else { return nil }
        bytesUntilCheck = Self.checkIntervalBytes
        var disk = statvfs()
        guard statvfs(path, &disk) == 0 else { return nil }
        let (free, total) = (
            UInt64(disk.f_bavail) * UInt64(disk.f_frsize), UInt64(disk.f_blocks) * UInt64(disk.f_frsize)
        )
        return free < min(Self.reservedBytes, total / 20) + UInt64(Self.checkIntervalBytes)
            ? .store(.noSpace(path: path)) : nil
    }
}
