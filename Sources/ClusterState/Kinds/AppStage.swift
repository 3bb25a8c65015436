public import Wire

/// How far an app has come in this home. The key is the app's name.
///
/// Only `new` keeps a silent app from being an outage, so a missing record never suppresses an alert.
public enum AppStage: UInt8, RecordValue {
    /// It was added to a running cluster, and no copy has passed a health check since.
    case new
    /// A copy has passed a health check.
    case answered
    /// Its program was rolled back, with no earlier release to return to.
    case programFailed

    /// The first word of the records' names.
    public static let kind = "app-stage"
    /// The value fits into one record.
    public static let isMultipart = false

    /// Decodes a value. One from a newer version counts as `answered`.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        self = Self(rawValue: try reader.readInteger(UInt8.self)) ?? .answered
    }

    /// Encodes the value.
    public func write(to writer: inout ByteWriter) { writer.writeInteger(rawValue) }
}
