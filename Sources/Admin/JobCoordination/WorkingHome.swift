public import ClusterState
public import HomeRecords
public import Wire

/// The result of the election among homes, as a shared record for the home's other nodes.
public struct WorkingHome: RecordValue {
    /// The first word of the record's name.
    public static let kind = "working-home"
    /// The value fits into one record.
    public static let isMultipart = false
    /// The key of the only record of this kind.
    public static let key = RecordKey<WorkingHome>("jobs")

    /// The home that runs the jobs.
    public let home: HomeID

    /// Creates a record.
    public init(_ home: HomeID) { self.home = home }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) { home = HomeID(try reader.readInteger()) }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) { writer.writeInteger(home.value) }
}
