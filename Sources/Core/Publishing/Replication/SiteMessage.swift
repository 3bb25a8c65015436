internal import ClusterState
internal import Wire

/// A replication message between nodes, sent in a sealed datagram. The kind byte that `Node` prepends is not included.
enum SiteMessage: Hashable, Sendable {
    /// The sender's status. `ack` is the latest sequence number it has from the receiver; `wantsAck` is set until this
    /// status is acknowledged.
    case status(ReplicaStatus, sequence: UInt32, ack: UInt32, wantsAck: Bool)
    /// Some of the sender's records.
    case records(RecordBatch)

    private enum Code {
        static let status: UInt8 = 1
        static let records: UInt8 = 2
        static let statusWithAgreement: UInt8 = 3
    }

    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 512)
        switch self {
        case .status(let status, let sequence, let ack, let wantsAck):
            writer.writeInteger(status.agreement == nil ? Code.status : Code.statusWithAgreement)
            if let agreement = status.agreement { writer.writeInteger(agreement) }
            writer.writeInteger(sequence)
            writer.writeInteger(ack)
            writer.writeInteger(UInt8(wantsAck ? 1 : 0))
            status.write(to: &writer)
        case .records(let batch):
            writer.writeInteger(Code.records)
            batch.write(to: &writer)
        }
        return writer.bytes
    }

    /// Decodes a message; nil for an unknown message type from a newer version.
    init?(decoding bytes: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(bytes)
        let code = try reader.readInteger(UInt8.self)
        switch code {
        case Code.status, Code.statusWithAgreement:
            let agreement = code == Code.status ? nil : try reader.readInteger(UInt64.self)
            let (sequence, ack) = (try reader.readInteger(UInt32.self), try reader.readInteger(UInt32.self))
            let wantsAck = try reader.readInteger(UInt8.self) != 0
            var status = try ReplicaStatus(from: &reader)
            status.agreement = agreement
            self = .status(status, sequence: sequence, ack: ack, wantsAck: wantsAck)
        case Code.records: self = .records(try RecordBatch(from: &reader))
        default: return nil
        }
    }
}
