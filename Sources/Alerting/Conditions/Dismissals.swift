public import ClusterState
public import Wire

/// The shared record of the advice that the owner has dismissed.
public struct Dismissals: RecordValue {
    /// The first word of the record's name.
    public static let kind = "dismissed"
    /// The later decision wins.
    public static let isOrderedByTime = true
    /// The key of the only record of this kind.
    public static let key = RecordKey<Dismissals>("advice")
    /// The max number of entries. The oldest make room.
    public static let maxCount = 100

    /// Oldest first. They are text, so that the codes of a newer version are kept.
    private var entries: [String] = []

    /// Creates an empty record.
    public init() {}

    /// Decodes the record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt8.self)) { entries.append(try reader.readString()) }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(entries.count))
        for entry in entries { writer.writeString(entry) }
    }

    /// Whether this advice is dismissed.
    public func contains(_ id: AlertSubject) -> Bool { entries.contains(id.recordID) }

    /// Dismisses advice, or shows it again.
    public mutating func set(_ id: AlertSubject, isDismissed: Bool) {
        entries = (entries.filter { $0 != id.recordID } + (isDismissed ? [id.recordID] : [])).suffix(Self.maxCount)
    }
}
