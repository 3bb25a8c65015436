import Wire

private let maxRecordsPerMessage = 64

/// Builds one outgoing payload, adding records up to a size limit.
///
/// Layout: kind · version · header length · header · record count · length-prefixed records.
struct PacketBuilder: Sendable {
    private(set) var bytes: [UInt8]
    private let countIndex: Int
    private let maxSize: Int

    init(_ body: Message.Body, version: UInt8, maxSize: Int) {
        let header = body.header
        bytes = [body.kind, version, UInt8(header.count)] + header + [0]
        countIndex = bytes.count - 1
        self.maxSize = maxSize
    }

    /// Whether the packet holds no records.
    var isEmpty: Bool { bytes[countIndex] == 0 }

    /// Appends an encoded record. Returns false if it does not fit.
    mutating func add(_ record: [UInt8]) -> Bool {
        guard bytes.count + record.count <= maxSize, bytes[countIndex] < maxRecordsPerMessage else { return false }
        bytes += record
        bytes[countIndex] += 1
        return true
    }
}

extension Message {
    enum DecodeResult: Equatable {
        case message(Message)
        case ignored(SWIM.IgnoreReason)
    }

    /// Decodes a payload in one of `versions`, which so far share one layout. Extra bytes at the end of the header or
    /// the payload are ignored, so newer versions can add fields.
    static func decode(_ payload: [UInt8], versions: ClosedRange<UInt8>) -> DecodeResult {
        guard let kind = payload.first else { return .ignored(.malformed) }
        guard (0x10...0x17).contains(kind) else { return .ignored(.unknownKind) }
        guard payload.count > 1 else { return .ignored(.malformed) }
        guard versions.contains(payload[1]) else { return .ignored(.protocolVersion) }
        do throws(DecodeError) {
            var reader = ByteReader(payload.dropFirst(2))
            let length = try reader.readInteger(UInt8.self)
            var header = ByteReader(try reader.readBytes(Int(length)))
            let body = try Body(kind: kind, header: &header)
            return .message(Message(body: body, records: try readRecords(from: &reader)))
        } catch {
            return .ignored(.malformed)
        }
    }

    private static func readRecords(from reader: inout ByteReader) throws(DecodeError) -> [MemberRecord] {
        let count = try reader.readInteger(UInt8.self)
        guard count <= maxRecordsPerMessage else { throw .badValue }
        var records: [MemberRecord] = []
        for _ in 0..<count {
            if let record = try MemberRecord(from: &reader) { records.append(record) }
        }
        return records
    }
}

extension Message.Body {
    fileprivate var header: [UInt8] {
        var writer = ByteWriter(capacity: 24)
        switch self {
        case .ping(let sequence, let target):
            writer.writeInteger(sequence)
            writer.writeNodeID(target)
        case .ack(let sequence), .nack(let sequence), .mtuProbe(let sequence): writer.writeInteger(sequence)
        case .pingRequest(let sequence, let target, let timeoutMilliseconds):
            writer.writeInteger(sequence)
            writer.writeNodeID(target)
            writer.writeInteger(timeoutMilliseconds)
        case .sync(let wantsReply): writer.writeInteger(UInt8(wantsReply ? 1 : 0))
        case .gossip, .hello: break
        }
        return writer.bytes
    }

    fileprivate init(kind: UInt8, header: inout ByteReader) throws(DecodeError) {
        switch kind {
        case 0x10: self = .ping(sequence: try header.readInteger(), target: try header.readNodeID())
        case 0x11: self = .ack(sequence: try header.readInteger())
        case 0x12:
            self = .pingRequest(
                sequence: try header.readInteger(), target: try header.readNodeID(),
                timeoutMilliseconds: try header.readInteger())
        case 0x13: self = .nack(sequence: try header.readInteger())
        case 0x14: self = .gossip
        case 0x15: self = .sync(wantsReply: try header.readInteger(UInt8.self) & 1 != 0)
        case 0x16: self = .hello
        case 0x17: self = .mtuProbe(sequence: try header.readInteger())
        default: throw .badValue
        }
    }
}
