internal import SystemPackage

/// A batch of new objects: written to `tmp/` one by one, then synced and renamed into the store together.
///
/// A sync takes milliseconds on an SD card. With two syncs per file, importing 1,000 files would take half a minute.
struct ObjectBatch {
    private let directory: StoreDirectory
    /// A descriptor on the file system that the source files are on.
    private let source: Int32?
    private let pin: ObjectPin?
    private let buffer = ChunkBuffer()
    /// The objects that are written to `tmp/` but not yet committed.
    private var staged: [(temporary: String, id: ObjectID)] = []
    private var stagedSizes: [ObjectID: UInt64] = [:]
    /// The number of source files that the next commit must make durable.
    private var sourceFileCount = 0
    /// Whether the last commit failed.
    private var hasFailed = false

    /// Up to this many files are synced individually. For more, it is faster to sync the whole file system first.
    private static let maxIndividualSyncs = 4
    /// The number of staged files at which the batch commits automatically, to bound its memory use.
    static let maxStagedFiles = 8192

    /// `source` must stay open while the batch is in use. `pin` protects objects that are added or found to exist.
    init(_ directory: StoreDirectory, source: Int32? = nil, pin: ObjectPin? = nil) {
        self.directory = directory
        self.source = source
        self.pin = pin
    }

    /// Stages bytes whose hash the caller has already computed.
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

    /// Stages a temporary file that is complete and verified.
    mutating func add(_ temporary: String, as id: ObjectID) { staged.append((temporary, id)) }

    /// Stages the file that ``hash(_:limit:)`` has just read, if all its `size` bytes are still in the buffer. That saves
    /// reading and hashing it again. Returns whether they were.
    mutating func addJustHashed(_ id: ObjectID, size: UInt64) throws(StoreError) -> Bool {
        guard let content = buffer.content, content == (id, size) else { return false }
        if staged.count >= Self.maxStagedFiles { try commit() }
        try add(UnsafeRawBufferPointer(buffer.bytes(atMost: size)), as: id)
        return true
    }

    /// Stages up to `limit` bytes read from `descriptor`.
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

    /// Stages the bytes that `read` produces until it returns 0. Returns nil if `read` reports a failure by returning
    /// nil.
    ///
    /// A small file that is already stored is not written at all, because an archive also contains a site's unchanged
    /// files.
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

    /// Reads until `chunk` is full or the input ends. Returns the byte count, or nil if `read` fails.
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

    /// Ensures that a source file is durable by the time of the commit, even if the store already has its content. The
    /// next start imports the file again, and an unsynced file can be empty after a power failure.
    mutating func makeSourceDurable(_ file: Int32) {
        sourceFileCount += 1
        if sourceFileCount <= Self.maxIndividualSyncs { directory.syncSource(file) }
    }

    /// Pins the object and returns whether the store or this batch has it. An object of another size is corrupt and
    /// counts as missing, so it gets replaced.
    func pinAndCheckExists(_ id: ObjectID, size: UInt64) throws(StoreError) -> Bool {
        // Pin before the lookup, so that garbage collection can't remove the object after it is found.
        pin?.add(id)
        if stagedSizes[id] == size { return true }
        return try directory.size(of: ObjectStore.relativePath(of: id)) == size
    }

    /// Hashes up to `limit` bytes of a file.
    func hash(_ file: Int32, limit: UInt64) throws(Errno) -> ObjectID {
        var hash = StreamingHash()
        var offset: UInt64 = 0
        while offset < limit {
            let chunk = buffer.bytes(atMost: limit - offset)
            let count = try FileDescriptor(rawValue: file).fill(chunk, from: offset)
            hash.update(UnsafeRawBufferPointer(rebasing: chunk[..<count]))
            offset += UInt64(count)
            if count < chunk.count { break }
        }
        let id = ObjectID(hash.finish())
        if offset < chunkBytes { buffer.content = (id, offset) }
        return id
    }

    private func copy(
        from descriptor: Int32, limit: UInt64, to file: borrowing TemporaryFile
    ) throws(StoreError) -> (id: ObjectID, size: UInt64) {
        var hash = StreamingHash()
        var size: UInt64 = 0
        while size < limit {
            let chunk = buffer.bytes(atMost: limit - size)
            let count: Int
            do { count = try FileDescriptor(rawValue: descriptor).read(into: chunk) } catch {
                throw .sourceUnreadable(code: Errno(error).rawValue)
            }
            if count == 0 { break }
            let bytes = UnsafeRawBufferPointer(rebasing: chunk[..<count])
            hash.update(bytes)
            try directory.write(bytes, to: file)
            size += UInt64(count)
        }
        return (ObjectID(hash.finish()), size)
    }

    private mutating func stage(_ file: borrowing TemporaryFile, as id: ObjectID, size: UInt64) {
        staged.append((file.name, id))
        stagedSizes[id] = size
    }

    /// Syncs the staged objects and renames them into the store, leaving the batch empty.
    mutating func commit() throws(StoreError) {
        // fsync reports a disk error only once, so a retry would mistake lost data for durable data.
        hasFailed = true
        if max(staged.count, sourceFileCount) > Self.maxIndividualSyncs { directory.syncFileSystems(with: source) }
        for (temporary, _) in staged { try directory.sync(temporary) }
        let shards = Set(staged.map { ObjectStore.shardPath(of: $0.id) }).sorted()
        for shard in shards { try directory.makeDirectory(shard, in: "objects") }
        for (temporary, id) in staged { try directory.rename(temporary, to: ObjectStore.relativePath(of: id)) }
        for shard in shards { try directory.syncDirectory(shard) }
        (staged, stagedSizes, sourceFileCount, hasFailed) = ([], [:], 0, false)
    }

    /// Tries to commit the staged objects unless a commit has already failed, and discards the rest.
    mutating func abandon() {
        if !hasFailed { try? commit() }
        discard()
    }

    /// Deletes the uncommitted objects. Files that can't be deleted now are removed when the store is next opened.
    mutating func discard() {
        for (temporary, _) in staged { try? directory.remove(temporary) }
        (staged, stagedSizes) = ([], [:])
    }
}

/// A reusable buffer for one chunk of a file.
private final class ChunkBuffer {
    private let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
    /// The whole file that the buffer holds, until its next use.
    var content: (id: ObjectID, size: UInt64)?

    deinit { bytes.deallocate() }

    /// Returns the buffer, truncated to `limit` bytes.
    func bytes(atMost limit: UInt64) -> UnsafeMutableRawBufferPointer {
        content = nil
        return UnsafeMutableRawBufferPointer(rebasing: bytes.prefix(Int(min(limit, UInt64(chunkBytes)))))
    }
}
