public import Wire

/// A small value that is replicated to every node, such as a release list entry or a token.
///
/// A record is a last-writer-wins register, and a deletion is a tombstone with its own version. So updates may arrive
/// in any order and repeatedly, and a node that was offline cannot resurrect a deleted value.
public struct SharedRecord: Hashable, Sendable {
    /// A logical timestamp that orders the writes of a record: by count, then by the writer's node ID.
    public struct Version: Hashable, Comparable, Sendable {
        /// Higher than that of the previous version: a write counter, or the milliseconds of a ``HybridTime``.
        public let count: UInt64
        /// The node that wrote this version.
        public let node: NodeID

        /// Creates a version.
        public init(count: UInt64, node: NodeID) {
            self.count = count
            self.node = node
        }

        /// Whether `right` wins over `left`.
        public static func < (left: Version, right: Version) -> Bool {
            (left.count, left.node) < (right.count, right.node)
        }
    }

    /// The unique key: the kind of record, a space, and an identifier.
    public let name: String
    /// The version of this write.
    public let version: Version
    /// The value; nil for a tombstone.
    public let value: [UInt8]?

    /// The maximum name length in bytes. A record must fit into one datagram.
    public static let maxNameLength = 80
    /// The maximum value length in bytes.
    public static let maxValueLength = 900

    /// Creates a record; nil if the name is empty or the record is too long for a datagram.
    public init?(_ name: String, _ version: Version, _ value: [UInt8]?) {
        guard !name.isEmpty, name.utf8.count <= Self.maxNameLength, (value?.count ?? 0) <= Self.maxValueLength else {
            return nil
        }
        (self.name, self.version, self.value) = (name, version, value)
    }

    /// Whether this record wins over `other`, which has the same name.
    ///
    /// Equal versions with different values shouldn't occur; the values then break the tie, so that all nodes still
    /// converge.
    func supersedes(_ other: SharedRecord) -> Bool {
        if version != other.version { return other.version < version }
        guard let value, let otherValue = other.value else { return value == nil && other.value != nil }
        return otherValue.lexicographicallyPrecedes(value)
    }

    /// A hash of the whole record. The digest of a set of records is the XOR of these hashes.
    var digest: UInt64 {
        var writer = ByteWriter(capacity: 256)
        writer.writeRecord(self)
        return Checksum64.of(writer.bytes)
    }
}

extension ByteWriter {
    /// Writes a record, as in messages and in the state file.
    public mutating func writeRecord(_ record: SharedRecord) {
        writeString(record.name)
        writeInteger(record.version.count)
        writeNodeID(record.version.node)
        writeOptional(record.value) { writer, value in
            writer.writeInteger(UInt16(value.count))
            writer.writeBytes(value)
        }
    }
}

extension ByteReader {
    /// Reads a record, as in messages and in the state file.
    public mutating func readRecord() throws(DecodeError) -> SharedRecord {
        let name = try readString()
        let version = SharedRecord.Version(count: try readCounter(), node: try readNodeID())
        let value = try readOptional { (reader) throws(DecodeError) in
            let count = try reader.readInteger(UInt16.self)
            return Array(try reader.readBytes(Int(count)))
        }
        guard let record = SharedRecord(name, version, value) else { throw .badValue }
        return record
    }
}
