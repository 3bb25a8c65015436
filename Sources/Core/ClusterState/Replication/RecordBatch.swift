public import Wire

/// Records that are sent to a peer in one datagram.
public struct RecordBatch: Hashable, Sendable {
    /// The sender's lineage. A receiver with an incompatible one ignores the batch.
    public let lineage: Lineage
    let records: [SharedRecord]

    /// The bytes available for records in one sealed datagram.
    private static let maxBytes = 950

    /// The kinds that a node must obey even while it lacks the sender's settings. None of them reveals a release.
    private static let urgentKinds = [
        UploadToken.kind, DashboardPassword.kind, SessionCounter.kind, SignOut.kind, NodeDrain.kind, AppDrain.kind,
    ]

    /// Purgeable tombstones are excluded: they would advance the clock by which a stale node knows that it is stale.
    static func isUrgent(_ record: SharedRecord) -> Bool {
        urgentKinds.contains { record.name.hasPrefix($0 + " ") } && !Tombstones.isTombstone(record.name, record.value)
    }

    /// The batch's credentials and drains; nil if it has none.
    public var urgentPart: RecordBatch? {
        let urgent = records.filter(Self.isUrgent)
        return urgent.isEmpty ? nil : RecordBatch(lineage: lineage, records: urgent)
    }

    /// Splits records into batches that each fit into a datagram.
    static func split(_ records: [SharedRecord], lineage: Lineage) -> [RecordBatch] {
        var batches: [RecordBatch] = []
        var (batch, size): ([SharedRecord], Int) = ([], 0)
        for record in records {
            let recordSize = record.name.utf8.count + (record.value?.count ?? 0) + 32
            if !batch.isEmpty, size + recordSize > maxBytes || batch.count == Int(UInt8.max) {
                batches.append(RecordBatch(lineage: lineage, records: batch))
                (batch, size) = ([], 0)
            }
            batch.append(record)
            size += recordSize
        }
        return batch.isEmpty ? batches : batches + [RecordBatch(lineage: lineage, records: batch)]
    }

    /// Encodes the batch.
    public func write(to writer: inout ByteWriter) {
        writer.writeLineage(lineage)
        writer.writeInteger(UInt8(records.count))
        for record in records { writer.writeRecord(record) }
    }
}

extension RecordBatch {
    /// Decodes a batch.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        lineage = try reader.readLineage()
        var records: [SharedRecord] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { records.append(try reader.readRecord()) }
        self.records = records
    }
}
