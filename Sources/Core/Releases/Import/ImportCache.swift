internal import CLinux
internal import Glibc
internal import SystemPackage

/// The `stat` fields that show whether a file has changed since it was last read.
struct FileStamp: Hashable, Sendable {
    var device: UInt64
    var inode: UInt64
    var size: UInt64
    /// The modification time (mtime) in wall-clock nanoseconds.
    var modified: Int64
    /// The status change time (ctime) in wall-clock nanoseconds. Unlike mtime, programs can't set it back.
    var changed: Int64

    init(_ status: Stat) {
        device = UInt64(status.deviceID.rawValue)
        inode = UInt64(status.inode.rawValue)
        size = UInt64(status.size)
        modified = Self.nanoseconds(status.st_mtim)
        changed = Self.nanoseconds(status.st_ctim)
    }

    /// Whether the file changed so recently that another write might not alter its timestamps. File systems have a
    /// resolution of milliseconds, some of 2 s. `now` is the wall-clock time in nanoseconds before the file was read.
    func isRecentlyChanged(at now: Int64) -> Bool { changed > now - 3_000_000_000 }

    static func nanoseconds(_ time: timespec) -> Int64 {
        Int64(time.tv_sec).multipliedReportingOverflow(by: 1_000_000_000).partialValue &+ Int64(time.tv_nsec)
    }

    /// The stamp's cache key: the first 128 bits of its SHA-256.
    fileprivate var key: UInt128 {
        var hash = StreamingHash()
        withUnsafeBytes(of: (device, inode, size, modified, changed)) { hash.update($0) }
        let words = hash.finish().words
        return UInt128(words.0) << 64 | UInt128(words.1)
    }
}

/// Maps file stamps to content hashes, so that an import at startup need not reread gigabytes of unchanged files.
///
/// The file format is a header followed by the records in their memory layout, 48 bytes per file. Losing the cache only
/// costs time, so a malformed cache file is treated as empty.
struct ImportCache: Sendable {
    /// The name of a cache file. An import drops the records that it didn't use, so each source of files has its own
    /// cache.
    enum Name: String {
        case siteFolder = "import-cache"
        case publishedFiles = "publish-cache"
    }

    private struct Record {
        var key: UInt128
        var object: Digest256
    }

    private static let header = Array("bramble-import-cache 2\n".utf8)
    /// The maximum number of unsorted new records, which every lookup scans linearly.
    private static let maxUnsortedRecords = 1024
    /// The file is written in chunks of this size, because a large site's cache takes 5 MB.
    private static let writeChunkBytes = 32 << 10

    /// The records saved by the last import, sorted by key.
    private var savedRecords: [Record]
    /// For each saved record, whether this import has used it.
    private var isUsed: [Bool]
    /// The records added by this import. The first `sortedCount` are sorted.
    private var newRecords: [Record] = []
    private var sortedCount = 0

    init(from store: ObjectStore, _ name: Name = .siteFolder) {
        let limit = UInt64(Self.header.count + Manifest.maximumEntries * MemoryLayout<Record>.stride)
        self.init(decoding: (try? store.directory.read(name.rawValue, limit: limit)) ?? [])
    }

    init(decoding text: [UInt8]) {
        let size = MemoryLayout<Record>.stride
        let content = text.starts(with: Self.header) ? text[Self.header.count...] : []
        let count = content.count.isMultiple(of: size) ? content.count / size : 0
        savedRecords = [Record](unsafeUninitializedCapacity: count) { records, filled in
            UnsafeMutableRawBufferPointer(records).copyBytes(from: content.prefix(count * size))
            filled = count
        }
        if zip(savedRecords, savedRecords.dropFirst()).contains(where: { $0.key >= $1.key }) { savedRecords = [] }
        isUsed = [Bool](repeating: false, count: savedRecords.count)
    }

    /// Whether the cache differs from the file that it was loaded from.
    var isDirty: Bool { !newRecords.isEmpty || isUsed.contains(false) }

    /// Returns the cached content hash for a stamp, and keeps the record for the next import.
    mutating func lookUpObject(for stamp: FileStamp) -> ObjectID? {
        let key = stamp.key
        if let index = Self.index(of: key, in: savedRecords, count: savedRecords.count) {
            isUsed[index] = true
            return ObjectID(savedRecords[index].object)
        }
        if let index = Self.index(of: key, in: newRecords, count: sortedCount) {
            return ObjectID(newRecords[index].object)
        }
        return newRecords[sortedCount...].first { $0.key == key }.map { ObjectID($0.object) }
    }

    /// Records the content hash of a file that was just read.
    mutating func insert(_ content: ObjectID, for stamp: FileStamp) {
        newRecords.append(Record(key: stamp.key, object: content.digest))
        if newRecords.count - sortedCount > Self.maxUnsortedRecords { sort() }
    }

    /// Writes the cache file, without the records that this import did not use.
    mutating func save(to store: ObjectStore, _ name: Name = .siteFolder) throws(StoreError) {
        sort()
        try store.directory.writeAtomically(name.rawValue, in: ".") { [self] file throws(StoreError) in
            var chunk = Self.header
            try forEachKeptRecord { record throws(StoreError) in
                withUnsafeBytes(of: record) { chunk.append(contentsOf: $0) }
                guard chunk.count >= Self.writeChunkBytes else { return }
                try store.directory.write(chunk, to: file)
                chunk.removeAll(keepingCapacity: true)
            }
            try store.directory.write(chunk, to: file)
        }
    }

    private mutating func sort() {
        newRecords.sort { $0.key < $1.key }
        sortedCount = newRecords.count
    }

    /// Visits the new records and the saved records that were used, in key order.
    private func forEachKeptRecord(_ visit: (Record) throws(StoreError) -> Void) throws(StoreError) {
        var rest = newRecords[...]
        for (record, isUsed) in zip(savedRecords, isUsed) where isUsed {
            while let first = rest.first, first.key < record.key { try visit(rest.removeFirst()) }
            if rest.first?.key != record.key { try visit(record) }
        }
        for record in rest { try visit(record) }
    }

    private static func index(of key: UInt128, in records: [Record], count: Int) -> Int? {
        let index = partitionPoint(of: count) { records[$0].key < key }
        return index < count && records[index].key == key ? index : nil
    }
}
