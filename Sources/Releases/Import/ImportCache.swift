internal import CLinux
internal import Glibc

/// What tells that a file has not changed since it was last read.
struct FileStamp: Hashable, Sendable {
    var device: UInt64
    var inode: UInt64
    var size: UInt64
    /// Nanoseconds of the wall clock.
    var modified: Int64
    /// Nanoseconds of the wall clock. No program can set this one back.
    var changed: Int64

    init(_ status: stat) {
        device = UInt64(status.st_dev)
        inode = UInt64(status.st_ino)
        size = UInt64(status.st_size)
        modified = Self.nanoseconds(status.st_mtim)
        changed = Self.nanoseconds(status.st_ctim)
    }

    /// Whether the file may yet change without a new time: clocks of file systems tick in milliseconds, some in 2 s.
    /// `now` is the wall clock's time in nanoseconds before the file was read.
    func isRecentlyChanged(at now: Int64) -> Bool { changed > now - 3_000_000_000 }

    static func nanoseconds(_ time: timespec) -> Int64 {
        Int64(time.tv_sec).multipliedReportingOverflow(by: 1_000_000_000).partialValue &+ Int64(time.tv_nsec)
    }

    /// What stands for the stamp in the cache: half of its hash, which no two files share.
    fileprivate var key: UInt128 {
        var hash = StreamingHash()
        withUnsafeBytes(of: (device, inode, size, modified, changed)) { hash.update($0) }
        let words = hash.finish().words
        return UInt128(words.0) << 64 | UInt128(words.1)
    }
}

/// Which content the site's files had when they were last read, so that a start need not read gigabytes again.
///
/// On the disk it is a header and the records as they lie in memory, 48 bytes a file. Losing it costs time only; so a file
/// of it that is odd in any way counts as none.
struct ImportCache: Sendable {
    /// Whose files are remembered. Each import forgets what it has not seen, so what comes from elsewhere has a file of its own.
    enum Name: String {
        case siteFolder = "import-cache"
        case publishedFiles = "publish-cache"
    }

    private struct Record {
        var key: UInt128
        var object: Digest256
    }

    private static let header = Array("bramble-import-cache 2\n".utf8)
    /// So many of the new records may be out of order: each search looks at them one by one.
    private static let maxUnsortedRecords = 1024

    /// What the last import left, in the order of the keys.
    private var savedRecords: [Record]
    /// Which of them still stand for a file.
    private var isSeen: [Bool]
    /// What has come since; the first `sortedCount` in order.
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
        isSeen = [Bool](repeating: false, count: savedRecords.count)
    }

    /// Whether it says anything else than the file that it was read from.
    var isDirty: Bool { !newRecords.isEmpty || isSeen.contains(false) }

    /// The content of the file with this stamp, if it is known; the next import will know it, too.
    mutating func lookUpObject(for stamp: FileStamp) -> ObjectID? {
        let key = stamp.key
        if let index = Self.index(of: key, in: savedRecords, count: savedRecords.count) {
            isSeen[index] = true
            return ObjectID(savedRecords[index].object)
        }
        if let index = Self.index(of: key, in: newRecords, count: sortedCount) {
            return ObjectID(newRecords[index].object)
        }
        return newRecords[sortedCount...].first { $0.key == key }.map { ObjectID($0.object) }
    }

    /// Remembers the content of a file that was read.
    mutating func insert(_ content: ObjectID, for stamp: FileStamp) {
        newRecords.append(Record(key: stamp.key, object: content.digest))
        if newRecords.count - sortedCount > Self.maxUnsortedRecords { sort() }
    }

    mutating func save(to store: ObjectStore, _ name: Name = .siteFolder) throws(StoreError) {
        sort()
        try store.directory.writeAtomically(name.rawValue, in: ".", with: encoded)
    }

    private mutating func sort() {
        newRecords.sort { $0.key < $1.key }
        sortedCount = newRecords.count
    }

    /// The new records and those of the old ones that were seen.
    private var encoded: [UInt8] {
        let size = MemoryLayout<Record>.stride
        var text = Self.header
        text.reserveCapacity(text.count + (newRecords.count + savedRecords.count) * size)
        var rest = newRecords[...]
        func append(_ record: Record) { withUnsafeBytes(of: record) { text.append(contentsOf: $0) } }
        for (record, isSeen) in zip(savedRecords, isSeen) where isSeen {
            while let first = rest.first, first.key < record.key { append(rest.removeFirst()) }
            if rest.first?.key != record.key { append(record) }
        }
        rest.forEach(append)
        return text
    }

    private static func index(of key: UInt128, in records: [Record], count: Int) -> Int? {
        let index = partitionPoint(of: count) { records[$0].key < key }
        return index < count && records[index].key == key ? index : nil
    }
}
