internal import Wire

/// A replication message between nodes, sent in a sealed datagram. The kind byte that `Node` prepends is not included.
enum SiteMessage: Hashable, Sendable {
    /// The sender's status. `ack` is the latest sequence number it has from the receiver; `wantsAck` is set until this
    /// status is acknowledged.
    case status(ReplicaStatus, sequence: UInt32, ack: UInt32, wantsAck: Bool)
    /// Some of the sender's records.
    case records([SharedRecord], Lineage)

    private enum Code {
        static let status: UInt8 = 1
        static let records: UInt8 = 2
    }

    /// The bytes available for records in one sealed datagram.
    private static let maxRecordBytes = 950

    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 512)
        switch self {
        case .status(let status, let sequence, let ack, let wantsAck):
            writer.writeInteger(Code.status)
            writer.writeInteger(sequence)
            writer.writeInteger(ack)
            writer.writeInteger(UInt8(wantsAck ? 1 : 0))
            status.write(to: &writer)
        case .records(let records, let lineage):
            writer.writeInteger(Code.records)
            writer.lineage(lineage)
            writer.writeInteger(UInt8(records.count))
            for record in records { writer.record(record) }
        }
        return writer.bytes
    }

    /// Decodes a message; nil for an unknown message type from a newer version.
    init?(decoding bytes: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case Code.status:
            let (sequence, ack) = (try reader.readInteger(UInt32.self), try reader.readInteger(UInt32.self))
            let wantsAck = try reader.readInteger(UInt8.self) != 0
            self = .status(try ReplicaStatus(from: &reader), sequence: sequence, ack: ack, wantsAck: wantsAck)
        case Code.records:
            let lineage = try reader.lineage()
            let count = try reader.readInteger(UInt8.self)
            var records: [SharedRecord] = []
            for _ in 0..<count { records.append(try reader.record()) }
            self = .records(records, lineage)
        default: return nil
        }
    }

    /// Splits records into messages that each fit into a datagram.
    static func messages(of records: [SharedRecord], _ lineage: Lineage) -> [SiteMessage] {
        var messages: [SiteMessage] = []
        var (batch, size): ([SharedRecord], Int) = ([], 0)
        for record in records {
            let next = record.name.utf8.count + (record.value?.count ?? 0) + 32
            if !batch.isEmpty, size + next > maxRecordBytes || batch.count == Int(UInt8.max) {
                messages.append(.records(batch, lineage))
                (batch, size) = ([], 0)
            }
            batch.append(record)
            size += next
        }
        return batch.isEmpty ? messages : messages + [.records(batch, lineage)]
    }
}
