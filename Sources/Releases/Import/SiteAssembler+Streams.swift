internal import Glibc

/// A file's content in the store, which has no path yet.
public struct StoredFile: Hashable, Sendable {
    /// The name of the content.
    public let object: ObjectID
    /// Its size in bytes.
    public let size: UInt64
}

// For what comes as a stream, out of an archive.
extension SiteAssembly {
    /// Stores what `read` gives: it fills the memory that it is handed as far as it likes, and answers with the number of bytes,
    /// 0 at the end, or nil if there is an error. Then the answer is nil, too.
    ///
    /// What somebody packed may have any size, so a part of the disk is left free for everything else on the node.
    public mutating func store(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError) -> StoredFile? {
        var fault: ImportError?
        let stored = try files.store { buffer in
            if let found = room.fault(before: buffer.count) {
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
        try files.add(path, file.object, file.size)
    }

    /// Notes all that the site does without.
    public mutating func leaveOut(_ others: LeftOut) { omissions.add(others) }

    /// Copies a stream to a file that has no name, for archives that are read from their end. `read` is as for ``store(_:)``;
    /// nil if it fails. The caller closes the descriptor.
    public mutating func scratchFile(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError) -> Int32? {
        do throws(StoreError) {
            return try scratch(read)
        } catch {
            throw .store(error)
        }
    }

    private mutating func scratch(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(StoreError) -> Int32? {
        let directory = files.store.directory
        let file = try directory.createTemporary()
        let again = OwnedFile(Glibc.open(directory.path + "/" + file.name, O_RDONLY | O_CLOEXEC))
        let code = errno
        try directory.remove(file.name)
        guard again.number >= 0 else { throw directory.error("open", file.name, SystemCode(code)) }
        let piece = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
        defer { piece.deallocate() }
        while true {
            if case .store(let error) = room.fault(before: piece.count) { throw error }
            guard let count = read(piece) else { return nil }
            if count == 0 { return again.take() }
            try directory.write(UnsafeRawBufferPointer(rebasing: piece[..<count]), to: file)
        }
    }
}

/// Keeps a part of a disk free.
struct Room {
    private let path: String
    /// So much may come before the disk is looked at again.
    private var unchecked = 0

    private static let step = 4 << 20
    /// What is left free: this much, or a twentieth of a small disk.
    private static let reserve: UInt64 = 64 << 20

    init(on path: String) { self.path = path }

    /// The error if there is no room for these bytes.
    mutating func fault(before bytes: Int) -> ImportError? {
        unchecked -= bytes
        guard unchecked < 0 else { return nil }
        unchecked = Self.step
        var disk = statvfs()
        guard statvfs(path, &disk) == 0 else { return nil }
        let (free, all) = (UInt64(disk.f_bavail) * UInt64(disk.f_frsize), UInt64(disk.f_blocks) * UInt64(disk.f_frsize))
        return free < min(Self.reserve, all / 20) + UInt64(Self.step) ? .store(.noSpace(path: path)) : nil
    }
}
