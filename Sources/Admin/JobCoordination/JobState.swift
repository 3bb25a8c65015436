public import ClusterState
public import Wire

/// A small value that a job keeps across takeovers. It is a shared record, and linked homes exchange it.
///
/// The value with more writes wins. Unrelated facts need their own keys, so that a home that often rewrites one
/// doesn't undo another.
public struct JobState: RecordValue, Comparable {
    /// The first word of the records' names.
    public static let kind = "job-state"
    /// The maximum size of ``bytes``.
    public static let maxByteCount = 4096

    /// The number of writes, in all homes.
    public let version: UInt64
    /// The job's own encoding of the value.
    public let bytes: [UInt8]

    /// Creates the state that replaces `previous`; nil if there are too many bytes.
    public init?(_ bytes: [UInt8], after previous: JobState?) {
        guard bytes.count <= Self.maxByteCount else { return nil }
        (version, self.bytes) = (min(previous?.version ?? 0, .max - 1) + 1, bytes)
    }

    /// Decodes a state.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        version = try reader.readInteger()
        let count = Int(try reader.readInteger(UInt16.self))
        guard count <= Self.maxByteCount else { throw .badValue }
        bytes = Array(try reader.readBytes(count))
    }

    /// Encodes the state.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(version)
        writer.writeInteger(UInt16(bytes.count))
        writer.writeBytes(bytes)
    }

    /// Orders states so that all homes pick the same one of two concurrent writes.
    public static func < (left: Self, right: Self) -> Bool {
        left.version == right.version ? left.bytes.lexicographicallyPrecedes(right.bytes) : left.version < right.version
    }
}

extension SharedRecords {
    /// Returns the value that a job has stored under a key.
    public func jobState(_ key: String) -> [UInt8]? { self[RecordKey<JobState>(key)]?.bytes }
}
