internal import Glibc

/// A file's content in the store, which has no path yet.
public struct StoredFile: Hashable, Sendable {
    /// The name of the content.
    public let object: ObjectID
    /// Its size in bytes.
    public let size: UInt64
}

// For what comes as a stream, out of an archive.
extension SiteAssembler {
    /// Stores what `read` gives: it fills the memory that it is handed as far as it likes, and answers with the number of bytes,
    /// 0 at the end, or nil if there is an error. Then the answer is nil, too.
    ///
    /// What somebody packed may have any size, so a part of the disk is left free for everything else on the node.
    public mutating func store(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError) -> StoredFile? {
        var fault: ImportError?
        let stored = try importer.store { buffer in
            if let found = diskSpaceGuard.checkSpace(forWriting: buffer.count) {
                fault = found
                return nil
            }
            return read(buffer)
        }
        if let fault { throw fault }
        return stored
    }

    /// Gives what was stored a place in the site.
    public mutating func add(_ file: StoredFile, at path: String) throws(ImportError) {
        try importer.addEntry(path, file.object, file.size)
    }

    /// Notes all that the site does without.
    public mutating func recordSkipped(_ others: SkipSummary) { skipTracker.add(others) }

    /// Copies a stream to a file that has no name, for archives that are read from their end. `read` is as for ``store(_:)``;
    /// nil if it fails. The caller closes the descriptor.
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
        guard readHandle.fd >= 0 else { throw directory.error("open", file.name, ErrnoError(code)) }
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

/// Keeps a part of a disk free.
struct DiskSpaceGuard {
    private let path: String
    /// So much may come before the disk is looked at again.
    private var bytesUntilCheck = 0

    private static let checkIntervalBytes = 4 << 20
    /// What is left free: this much, or a twentieth of a small disk.
    private static let reservedBytes: UInt64 = 64 << 20

    init(on path: String) { self.path = path }

    /// The error if there is no room for these bytes.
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
