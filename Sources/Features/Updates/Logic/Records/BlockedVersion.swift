public import ClusterState
public import Wire

/// A version that no node installs, until the owner retries it.
public struct BlockedVersion: RecordValue {
    /// The first word of the records' names.
    public static let kind = "update-blocked"
    /// The value fits into one record.
    public static let isMultipart = false
    /// How many blocks a new plan keeps, those of the newest versions.
    static let maxCount = 20

    /// Why a version is blocked.
    public enum Cause: UInt8, Sendable {
        /// A trial has failed in this home.
        case failed
        /// The owner has rolled it back.
        case rolledBack
        /// A linked home has blocked it.
        case otherHome
    }

    /// The blocked version.
    public let version: SystemVersion
    /// The kind of reason.
    public let cause: Cause
    /// What happened, in sentences for the owner. It may contain names and paths, so escape it.
    public let reason: String

    var key: RecordKey<BlockedVersion> { RecordKey(version.text) }

    init(_ version: SystemVersion, cause: Cause, reason: String) {
        (self.version, self.cause, self.reason) = (version, cause, reason.clipped())
    }

    /// Decodes a block. A cause from a newer version counts as a failure.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        version = try SystemVersion(from: &reader)
        cause = Cause(rawValue: try reader.readInteger()) ?? .failed
        reason = try reader.readString()
    }

    /// Encodes the block.
    public func write(to writer: inout ByteWriter) {
        writer.writeString(version.text)
        writer.writeInteger(cause.rawValue)
        writer.writeString(reason)
    }
}
