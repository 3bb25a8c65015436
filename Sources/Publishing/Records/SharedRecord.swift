public import Wire

/// Something small that every node of a cluster is to have the same: a line of the list of releases, a token.
///
/// A later version takes the place of an earlier one, wherever they meet, and so does a removal. So nodes may be told in any
/// order and however often, and one that was off cannot bring back what was removed.
public struct SharedRecord: Hashable, Sendable {
    /// Orders the versions of a record: by how many came before, then by who made it.
    public struct Version: Hashable, Comparable, Sendable {
        /// One more than that of the version before.
        public let count: UInt64
        /// The node that made it.
        public let node: NodeID

        /// A version.
        public init(count: UInt64, node: NodeID) {
            self.count = count
            self.node = node
        }

        /// Whether `right` takes the place of `left`.
        public static func < (left: Version, right: Version) -> Bool {
            (left.count, left.node) < (right.count, right.node)
        }
    }

    /// What it is about, and unique: the kind of record, a blank, and which one.
    public let name: String
    /// Which version it is.
    public let version: Version
    /// Its content; nil if it was removed.
    public let value: [UInt8]?

    /// The longest name and value, in bytes: a record travels in one datagram.
    public static let maxNameLength = 80
    /// The longest value, in bytes.
    public static let maxValueLength = 900

    /// A record; nil if it is too long for a datagram.
    public init?(_ name: String, _ version: Version, _ value: [UInt8]?) {
        guard !name.isEmpty, name.utf8.count <= Self.maxNameLength, (value?.count ?? 0) <= Self.maxValueLength else {
            return nil
        }
        (self.name, self.version, self.value) = (name, version, value)
    }

    /// Whether it takes the place of `other`, which has the same name. Where two differ in nothing but their content, which
    /// no node makes, all take the same.
    func supersedes(_ other: SharedRecord) -> Bool {
        if version != other.version { return other.version < version }
        guard let value, let theirs = other.value else { return value == nil && other.value != nil }
        return theirs.lexicographicallyPrecedes(value)
    }

    /// A number that follows from all of it: equal sets of records have equal sums of these.
    var digest: UInt64 {
        var writer = ByteWriter(capacity: 256)
        writer.record(self)
        return Checksum64.of(writer.bytes)
    }
}

extension ByteWriter {
    mutating func record(_ record: SharedRecord) {
        writeString(record.name)
        writeInteger(record.version.count)
        writeNodeID(record.version.node)
        optional(record.value) { writer, value in
            writer.writeInteger(UInt16(value.count))
            writer.writeBytes(value)
        }
    }
}

extension ByteReader {
    mutating func record() throws(DecodeError) -> SharedRecord {
        let name = try readString()
        let version = SharedRecord.Version(count: try counter(), node: try readNodeID())
        let value = try optional { (reader) throws(DecodeError) in
            let count = try reader.readInteger(UInt16.self)
            return Array(try reader.readBytes(Int(count)))
        }
        guard let record = SharedRecord(name, version, value) else { throw .badValue }
        return record
    }
}

/// A sum that tells whether bytes are the same (FNV-1a, with its bits mixed once more). It is no protection against a forger:
/// what it is made of came sealed.
enum Checksum64 {
    static func of(_ bytes: some Sequence<UInt8>) -> UInt64 {
        var sum: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in bytes { sum = (sum ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
        sum = (sum ^ (sum >> 32)) &* 0xD6E8_FEB8_6659_FD93
        return sum ^ (sum >> 32)
    }
}
