internal import Crypto
internal import Releases
internal import Wire

/// The last entry of a backup.
struct BackupEnd: Codable, Hashable, Sendable {
    /// The number of files before this one.
    var entries: UInt64
    /// The SHA-256 of one line for each of those files: its SHA-256, two spaces, and its name.
    var sha256: String
}

/// Hashes each entry once, and chains the hashes for the end marker.
struct BackupChecksum {
    private var list = SHA256()
    private var entry = SHA256()
    private var count: UInt64 = 0

    mutating func update(_ bytes: ArraySlice<UInt8>) { bytes.withUnsafeBytes { entry.update(bufferPointer: $0) } }

    /// Ends an entry, and returns the hash of its content.
    mutating func endEntry(_ name: String) -> ObjectID? {
        let id = ObjectID(bytes: Array(entry.finalize()))
        Array("\(id?.description ?? "")  \(name)\n".utf8).withUnsafeBytes { list.update(bufferPointer: $0) }
        (entry, count) = (SHA256(), count + 1)
        return id
    }

    /// The end marker for the entries so far.
    var end: BackupEnd { BackupEnd(entries: count, sha256: list.finalize().map(\.hexadecimal).joined()) }
}

/// A set of objects with their sizes, in 16 bytes each.
struct ObjectSet {
    private var keys = Set<UInt128>()

    var count: Int { keys.count }

    func contains(_ id: ObjectID, size: UInt64) -> Bool { keys.contains(Self.key(id, size)) }

    /// Returns whether the object is new.
    mutating func insert(_ id: ObjectID, size: UInt64) -> Bool { keys.insert(Self.key(id, size)).inserted }

    private static func key(_ id: ObjectID, _ size: UInt64) -> UInt128 {
        id.bytes.prefix(16).reduce(0 as UInt128) { $0 << 8 | UInt128($1) } ^ UInt128(size)
    }
}
