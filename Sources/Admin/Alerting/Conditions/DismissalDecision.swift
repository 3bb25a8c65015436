internal import ClusterState
internal import Wire

/// The owner's last decision about one piece of advice. Each has its own record, so that concurrent ones all count.
struct DismissalDecision: RecordValue {
    static let kind = "dismissal"
    static let isMultipart = false
    static let isOrderedByTime = true

    /// The advice, as in ``Dismissals``.
    let entry: String
    var isDismissed: Bool
    /// Higher than that of all decisions that the author knew. The lowest are evicted first.
    let sequence: UInt64

    var key: RecordKey<Self> { RecordKey(String(Checksum64.of(entry.utf8), radix: 16)) }

    init(_ entry: String, isDismissed: Bool, sequence: UInt64) {
        (self.entry, self.isDismissed, self.sequence) = (entry, isDismissed, sequence)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            try reader.readString(), isDismissed: try reader.readInteger(UInt8.self) != 0,
            sequence: try reader.readCounter())
    }

    func write(to writer: inout ByteWriter) {
        writer.writeString(entry)
        writer.writeInteger(UInt8(isDismissed ? 1 : 0))
        writer.writeInteger(sequence)
    }

    /// Returns all decisions, oldest first.
    static func all(in records: SharedRecords) -> [Self] {
        records.values(of: Self.self).values.sorted { ($0.sequence, $0.entry) < ($1.sequence, $1.entry) }
    }
}
