public import Wire

/// Carries the messages of all channels over one byte stream, with flow control for each channel.
///
/// A frame is a channel (1 byte), a type (1 byte), a length (2 bytes) and a payload. Channels take turns frame by frame.
/// A sender starts a message only if it has credit for all of it, and the receiver returns the credit once the message
/// is read. So the stream itself is always read, and a full channel never blocks another.
public struct LinkMultiplexer: Sendable {
    private enum FrameType: UInt8 {
        case fragment = 0
        case lastFragment = 1
        case credit = 2
        case keepalive = 3
    }

    private struct Channel {
        var outgoing: [(id: UInt64, bytes: [UInt8])] = []
        /// How much of the first outgoing message was sent; nil if it hasn't started.
        var sentCount: Int?
        var credit = LinkMultiplexer.window
        var partial: [UInt8] = []
        /// The complete messages that haven't been read are those from `readIndex` on.
        var incoming: [[UInt8]] = []
        var readIndex = 0
        /// The credit that the peer has used and not got back.
        var usedCredit = 0
        /// The part of `usedCredit` that can be returned.
        var freedCredit = 0
    }

    /// The credit of each channel at the start, in bytes.
    static let window = 2 << 20
    /// The credit that a message costs beyond its bytes. It limits the number of small messages.
    static let messageOverhead = 64
    /// Credit is returned in steps of at least this size, so small messages cause no reply.
    private static let creditStep = 128 << 10
    private static let headerSize = 4
    /// A frame fills one TLS record at most.
    private static let maxPayloadSize = (16 << 10) - headerSize

    /// The frame that shows the peer that the link is alive.
    public static let keepaliveFrame: [UInt8] = [0, FrameType.keepalive.rawValue, 0, 0]

    /// By number. It grows when the peer uses a channel that this version doesn't know.
    private var channels = [Channel](
        repeating: Channel(), count: Int(LinkChannel.allCases.map(\.rawValue).max() ?? 0) + 1)
    private var lastServed = 0
    private var input: [UInt8] = []

    /// Creates the state of a new link.
    public init() {}

    /// Queues a message of at most ``LinkChannel/maxMessageSize`` bytes. ``nextFrame()`` reports `id` with its last frame.
    public mutating func enqueue(_ message: [UInt8], on channel: LinkChannel, id: UInt64) {
        channels[Int(channel.rawValue)].outgoing.append((id, message))
    }

    /// Removes a queued message, unless it has started.
    public mutating func cancel(_ id: UInt64, on channel: LinkChannel) {
        let number = Int(channel.rawValue)
        guard let index = channels[number].outgoing.firstIndex(where: { $0.id == id }) else { return }
        if index > 0 || channels[number].sentCount == nil { channels[number].outgoing.remove(at: index) }
    }

    /// Returns the next frame to send, and the ID of the message that it completes; nil if nothing can be sent.
    public mutating func nextFrame() -> (bytes: [UInt8], completed: UInt64?)? {
        if let number = channels.firstIndex(where: { $0.freedCredit >= Self.creditStep }) {
            var writer = ByteWriter()
            writer.writeInteger(UInt32(clamping: channels[number].freedCredit))
            channels[number].usedCredit -= channels[number].freedCredit
            channels[number].freedCredit = 0
            return (Self.frame(.credit, on: number, writer.bytes[...]), nil)
        }
        for offset in 1...channels.count {
            let number = (lastServed + offset) % channels.count
            guard let (id, message) = channels[number].outgoing.first else { continue }
            if channels[number].sentCount == nil {
                guard channels[number].credit >= message.count + Self.messageOverhead else { continue }
                channels[number].credit -= message.count + Self.messageOverhead
            }
            let payload = message[(channels[number].sentCount ?? 0)...].prefix(Self.maxPayloadSize)
            let isLast = payload.endIndex == message.endIndex
            (lastServed, channels[number].sentCount) = (number, isLast ? nil : payload.endIndex)
            if isLast { channels[number].outgoing.removeFirst() }
            return (Self.frame(isLast ? .lastFragment : .fragment, on: number, payload), isLast ? id : nil)
        }
        return nil
    }

    /// Processes bytes from the peer. After an error, the link must be closed.
    public mutating func receive(_ bytes: some Sequence<UInt8>) throws(DecodeError) {
        input.append(contentsOf: bytes)
        var start = 0
        while input.count - start >= Self.headerSize {
            let end = start + Self.headerSize + (Int(input[start + 2]) << 8 | Int(input[start + 3]))
            guard end <= input.count else { break }
            if let type = FrameType(rawValue: input[start + 1]) {
                try receive(type, on: Int(input[start]), input[(start + Self.headerSize)..<end])
            }
            start = end
        }
        input.removeFirst(start)
    }

    /// Removes and returns the next message of a channel.
    public mutating func takeMessage(on channel: LinkChannel) -> [UInt8]? {
        let number = Int(channel.rawValue)
        let index = channels[number].readIndex
        guard index < channels[number].incoming.count else { return nil }
        let message = channels[number].incoming[index]
        (channels[number].incoming[index], channels[number].readIndex) = ([], index + 1)
        if 2 * index + 2 >= channels[number].incoming.count {
            channels[number].incoming.removeFirst(index + 1)
            channels[number].readIndex = 0
        }
        channels[number].freedCredit += message.count + Self.messageOverhead
        return message
    }

    private mutating func receive(_ type: FrameType, on number: Int, _ payload: ArraySlice<UInt8>) throws(DecodeError) {
        while channels.count <= number { channels.append(Channel()) }
        switch type {
        case .keepalive: break
        case .credit:
            var reader = ByteReader(payload)
            let credit = try reader.readInteger(UInt32.self)
            guard credit <= Self.window - channels[number].credit else { throw .badValue }
            channels[number].credit += Int(credit)
        case .fragment, .lastFragment:
            let cost = payload.count + (type == .lastFragment ? Self.messageOverhead : 0)
            channels[number].usedCredit += cost
            guard channels[number].usedCredit <= Self.window,
                channels[number].partial.count + payload.count <= LinkChannel.maxMessageSize
            else { throw .badValue }
            guard LinkChannel(rawValue: UInt8(number)) != nil else { return channels[number].freedCredit += cost }
            channels[number].partial += payload
            guard type == .lastFragment else { return }
            channels[number].incoming.append(channels[number].partial)
            channels[number].partial = []
        }
    }

    private static func frame(_ type: FrameType, on number: Int, _ payload: ArraySlice<UInt8>) -> [UInt8] {
        [UInt8(number), type.rawValue, UInt8(payload.count >> 8), UInt8(payload.count & 0xFF)] + payload
    }
}
