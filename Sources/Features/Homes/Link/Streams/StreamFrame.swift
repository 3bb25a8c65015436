public import Wire

/// A message of the byte streams that share one channel of a link: a kind, a flag, a stream number and a payload.
public struct StreamFrame: Hashable, Sendable {
    /// What a frame says about its stream.
    public enum Content: Hashable, Sendable {
        /// Asks for a stream to this app.
        case open(app: String)
        /// The stream is open.
        case accept
        /// Bytes of the stream, within the credit that the receiver has granted.
        case data([UInt8])
        /// The receiver has passed on this many bytes, so the sender may send as many more.
        case credit(UInt32)
        /// The stream has ended. In answer to `open`, it is refused.
        case close
    }

    /// The stream's number among those that its home has opened.
    public let number: UInt32
    /// Whether the sender of the frame has opened the stream.
    public let isFromOpener: Bool
    /// What the frame says.
    public let content: Content

    init(number: UInt32, isFromOpener: Bool, _ content: Content) {
        (self.number, self.isFromOpener, self.content) = (number, isFromOpener, content)
    }

    /// Decodes a frame. Throws for an unknown kind, which the caller ignores.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        let kind = try reader.readInteger(UInt8.self)
        isFromOpener = try reader.readInteger(UInt8.self) != 0
        number = try reader.readInteger()
        switch kind {
        case 1: content = .open(app: try reader.readString())
        case 2: content = .accept
        case 3: content = .data(Array(reader.readRemainingBytes()))
        case 4: content = .credit(try reader.readInteger())
        case 5: content = .close
        default: throw .badValue
        }
    }

    /// The frame's bytes.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        let kind: UInt8 =
            switch content {
            case .open: 1
            case .accept: 2
            case .data: 3
            case .credit: 4
            case .close: 5
            }
        writer.writeInteger(kind)
        writer.writeInteger(UInt8(isFromOpener ? 1 : 0))
        writer.writeInteger(number)
        switch content {
        case .open(let app): writer.writeString(app)
        case .data(let bytes): writer.writeBytes(bytes)
        case .credit(let count): writer.writeInteger(count)
        case .accept, .close: break
        }
        return writer.bytes
    }
}
