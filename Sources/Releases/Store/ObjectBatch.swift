internal import Glibc

/// Objects on their way into the store: written to `tmp/` one by one, then made durable and put in place together.
///
/// A card takes milliseconds for each sync; an import of a thousand files would take half a minute with two each.
struct ObjectBatch {
    private let directory: StoreDirectory
    /// What is copied comes from the file system of this descriptor.
    private let source: Int32?
    private let pin: ObjectPin?
    private let buffer = ChunkBuffer()
    private var staged: [(temporary: String, id: ObjectID)] = []
    private var stagedSizes: [ObjectID: UInt64] = [:]
    private var sourceFileCount = 0
    private var hasFailed = false

    /// Up to this many files are synced one by one; for more it pays to have the system write all out first.
    private static let maxIndividualSyncs = 4
    /// So many are put in place together, then the next: a batch takes memory.
    static let maxStagedFiles = 8192

    /// `source` stays open for as long as the batch is used. What is added or found to be known is held.
    init(_ directory: StoreDirectory, source: Int32? = nil, pin: ObjectPin? = nil) {
        self.directory = directory
        self.source = source
        self.pin = pin
    }

    /// Adds these bytes, whose hash the caller knows.
    mutating func add(_ bytes: UnsafeRawBufferPointer, as id: ObjectID) throws(StoreError) {
        let file = try directory.createTemporary()
        do throws(StoreError) {
            try directory.write(bytes, to: file)
            stage(file, as: id, size: UInt64(bytes.count))
        } catch {
            try? directory.remove(file.name)
            throw error
        }
    }

    /// Adds a temporary file that is whole and was checked.
    mutating func add(_ temporary: String, as id: ObjectID) { staged.append((temporary, id)) }

    /// Adds what `descriptor` gives, at most `limit` bytes of it.
    mutating func add(contentsOf descriptor: Int32, limit: UInt64) throws(StoreError) -> (id: ObjectID, size: UInt64) {
        if staged.count >= Self.maxStagedFiles { try commit() }
        let file = try directory.createTemporary()
        do throws(StoreError) {
            let copied = try copy(from: descriptor, limit: limit, to: file)
            if try pinAndCheckExists(copied.id, size: copied.size) {
                try directory.remove(file.name)
            } else {
                stage(file, as: copied.id, size: copied.size)
            }
            return copied
        } catch {
            try? directory.remove(file.name)
            throw error
        }
    }

    /// Adds what `read` gives, piece by piece, until it gives nothing. Nil if it gives nil, which is a failure of its own.
    ///
    /// A small file that is known is not written at all: an archive brings all files of a site, also those that are old.
    mutating func add(
        _ read: (UnsafeMutableRawBufferPointer) -> Int?
    ) throws(StoreError) -> (id: ObjectID, size: UInt64)? {
        if staged.count >= Self.maxStagedFiles { try commit() }
        let chunk = buffer.bytes(atMost: .max)
        guard var filled = Self.fill(chunk, read) else { return nil }
        var hash = StreamingHash()
        hash.update(UnsafeRawBufferPointer(rebasing: chunk[..<filled]))
        var size = UInt64(filled)
        if filled < chunk.count {
            let id = ObjectID(hash.finish())
            let exists = try pinAndCheckExists(id, size: size)
            if !exists { try add(UnsafeRawBufferPointer(rebasing: chunk[..<filled]), as: id) }
            return (id, size)
        }
        let file = try directory.createTemporary()
        do throws(StoreError) {
            while filled > 0 {
                try directory.write(UnsafeRawBufferPointer(rebasing: chunk[..<filled]), to: file)
                guard let count = Self.fill(chunk, read) else {
                    try directory.remove(file.name)
                    return nil
                }
                hash.update(UnsafeRawBufferPointer(rebasing: chunk[..<count]))
                (filled, size) = (count, size + UInt64(count))
            }
            let id = ObjectID(hash.finish())
            if try pinAndCheckExists(id, size: size) {
                try directory.remove(file.name)
            } else {
                stage(file, as: id, size: size)
            }
            return (id, size)
        } catch {
            try? directory.remove(file.name)
            throw error
        }
    }

    /// Fills the room, unless there is no more; says how much there was.
    private static func fill(
        _ chunk: UnsafeMutableRawBufferPointer, _ read: (UnsafeMutableRawBufferPointer) -> Int?
    ) -> Int? {
        var filled = 0
        while filled < chunk.count {
            guard let count = read(UnsafeMutableRawBufferPointer(rebasing: chunk[filled...])) else { return nil }
            if count == 0 { break }
            filled += count
        }
        return filled
    }

    /// Has a file of the site last where it is, too, from the commit on: the next start reads it there, and a file that was not
    /// written out before the power failed is empty. So also one whose content the store has had for long.
    mutating func makeSourceDurable(_ file: Int32) {
        sourceFileCount += 1
        if sourceFileCount <= Self.maxIndividualSyncs { directory.syncSource(file) }
    }

    /// Whether an object of this size is in the store or in this batch. One of another size is damaged: it is replaced.
    func pinAndCheckExists(_ id: ObjectID, size: UInt64) throws(StoreError) -> Bool {
        // Before it is looked for: what is found then stays.
        pin?.add(id)
        if stagedSizes[id] == size { return true }
        return try directory.size(of: ObjectStore.relativePath(of: id)) == size
    }

    /// The hash of what is in a file, at most `limit` bytes of it.
    func hash(_ file: Int32, limit: UInt64) -> Result<ObjectID, ErrnoError> {
        var hash = StreamingHash()
        var offset: UInt64 = 0
        while offset < limit {
            let chunk = buffer.bytes(atMost: limit - offset)
            switch retryingOnEINTR({ pread(file, chunk.baseAddress, chunk.count, off_t(offset)) }) {
            case .failure(let code): return .failure(code)
            case .success(0): return .success(ObjectID(hash.finish()))
            case .success(let count):
                hash.update(UnsafeRawBufferPointer(rebasing: chunk[..<count]))
                offset += UInt64(count)
            }
        }
        return .success(ObjectID(hash.finish()))
    }

    private func copy(
        from descriptor: Int32, limit: UInt64, to file: borrowing TemporaryFile
    ) throws(StoreError) -> (id: ObjectID, size: UInt64) {
        var hash = StreamingHash()
        var size: UInt64 = 0
        while size < limit {
            let chunk = buffer.bytes(atMost: limit - size)
            switch readChunk(descriptor, into: chunk) {
            case .failure(let code): throw .sourceUnreadable(code: code.rawValue)
            case .success(0): return (ObjectID(hash.finish()), size)
            case .success(let count):
                let bytes = UnsafeRawBufferPointer(rebasing: chunk[..<count])
                hash.update(bytes)
                try directory.write(bytes, to: file)
                size += UInt64(count)
            }
        }
        return (ObjectID(hash.finish()), size)
    }

    private mutating func stage(_ file: borrowing TemporaryFile, as id: ObjectID, size: UInt64) {
        staged.append((file.name, id))
        stagedSizes[id] = size
    }

    /// Makes all of it durable and puts it in place. The batch is empty then.
    mutating func commit() throws(StoreError) {
        // An error of the disk is told once: whoever tries again after it would take for durable what is not.
        hasFailed = true
        if max(staged.count, sourceFileCount) > Self.maxIndividualSyncs { directory.syncFileSystems(with: source) }
        for (temporary, _) in staged { try directory.sync(temporary) }
        let shards = Set(staged.map { ObjectStore.shardPath(of: $0.id) }).sorted()
        for shard in shards { try directory.makeDirectory(shard, in: "objects") }
        for (temporary, id) in staged { try directory.rename(temporary, to: ObjectStore.relativePath(of: id)) }
        for shard in shards { try directory.syncDirectory(shard) }
        (staged, stagedSizes, sourceFileCount, hasFailed) = ([], [:], 0, false)
    }

    /// Puts in place what is whole, if that goes well, and forgets the rest.
    mutating func abandon() {
        if !hasFailed { try? commit() }
        discard()
    }

    /// Forgets all that is not in place yet. What can't be removed now is removed when the store is next opened.
    mutating func discard() {
        for (temporary, _) in staged { try? directory.remove(temporary) }
        (staged, stagedSizes) = ([], [:])
    }
}

/// Memory for a piece of a file, used again and again.
private final class ChunkBuffer {
    private let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)

    deinit { bytes.deallocate() }

    /// Room for a piece that is not longer than `limit`.
    func bytes(atMost limit: UInt64) -> UnsafeMutableRawBufferPointer {
        UnsafeMutableRawBufferPointer(rebasing: bytes.prefix(Int(min(limit, UInt64(chunkBytes)))))
    }
}
