public import HomeRecords
public import Wire

/// A message on ``LinkChannel/requests``.
public struct RequestMessage: Hashable, Sendable {
    /// What a message carries.
    public enum Content: Hashable, Sendable {
        /// A request for `home`. Only a home's own nodes may name another home than the receiver.
        case request(LinkRequestKind, home: HomeID, body: [UInt8])
        /// The response.
        case response([UInt8])
        /// The receiver doesn't know the kind, or has too many requests.
        case refused
        /// The worker has no link to the home.
        case unreachable
    }

    /// The number that the asking side has chosen.
    public let id: UInt32
    /// The content.
    public let content: Content

    /// Creates a message.
    public init(id: UInt32, _ content: Content) { (self.id, self.content) = (id, content) }

    /// Decodes a message. A type from a later version counts as a refusal.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        id = try reader.readInteger()
        switch try reader.readInteger(UInt8.self) {
        case 0:
            let (kind, home) = (LinkRequestKind(rawValue: try reader.readInteger()), HomeID(try reader.readInteger()))
            content = .request(kind, home: home, body: Array(reader.readRemainingBytes()))
        case 1: content = .response(Array(reader.readRemainingBytes()))
        case 3: content = .unreachable
        default: content = .refused
        }
    }

    /// The bytes on the link.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(id)
        switch content {
        case .request(let kind, let home, let body):
            writer.writeBytes([0, kind.rawValue])
            writer.writeInteger(home.value)
            writer.writeBytes(body)
        case .response(let body): writer.writeBytes([1] + body)
        case .refused: writer.writeInteger(UInt8(2))
        case .unreachable: writer.writeInteger(UInt8(3))
        }
        return writer.bytes
    }
}
