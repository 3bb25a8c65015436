/// The cleartext header of a sealed datagram, authenticated as associated data. The byte offsets:
///
///     0  magic "BRM"     3  version      4  key hint (4)    8  node ID (16)
///     24 boot counter (8)   32 session salt (8)   40 sequence number (8)   48 ciphertext, tag (16)
struct DatagramHeader: Hashable, Sendable {
    static let byteCount = 48
    static let magic = Array("BRM".utf8)
    static let version: UInt8 = 1

    /// 1,200 bytes cross any link without fragmentation.
    static let maxDatagramSize = 1200
    /// Shorter datagrams are padded to this size. The largest challenge or response has exactly this size, so a reply
    /// is never larger than its trigger, which prevents traffic amplification.
    static let minDatagramSize = 128

    /// Identifies the cluster key that sealed the datagram; see `ClusterKey.hint`.
    let hint: UInt32
    let session: Session
    let sequence: UInt64

    init(hint: UInt32, session: Session, sequence: UInt64) {
        self.hint = hint
        self.session = session
        self.sequence = sequence
    }

    /// Decodes the header of a datagram that has passed `formatError(in:)`.
    init(decoding datagram: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(datagram)
        _ = try reader.readBytes(Self.magic.count + 1)
        hint = try reader.readInteger()
        session = try reader.readSession()
        sequence = try reader.readInteger()
    }

    var bytes: [UInt8] {
        var writer = ByteWriter(capacity: Self.maxDatagramSize)
        writer.writeBytes(Self.magic)
        writer.writeInteger(Self.version)
        writer.writeInteger(hint)
        writer.writeSession(session)
        writer.writeInteger(sequence)
        return writer.bytes
    }

    /// Checks a datagram's size, magic and version. Returns the reason to drop it, or nil if it passes.
    static func formatError(in datagram: [UInt8]) -> DropReason? {
        if datagram.count > maxDatagramSize { return .tooLong }
        if !datagram.starts(with: magic.prefix(datagram.count)) { return .notBramble }
        guard datagram.count > magic.count else { return .tooShort }
        if datagram[magic.count] != version { return .unknownVersion }
        return datagram.count < minDatagramSize ? .tooShort : nil
    }
}

/// The plaintext framing of a datagram: a two-byte length, the payload, and zero padding up to the minimum size.
enum PaddedPayload {
    private static let overhead = DatagramHeader.byteCount + SessionKey.tagByteCount
    private static let lengthFieldSize = 2

    static let maxPayloadSize = DatagramHeader.maxDatagramSize - overhead - lengthFieldSize
    /// Shorter payloads are padded to this size.
    static let paddedSize = DatagramHeader.minDatagramSize - overhead - lengthFieldSize

    static func wrap(_ payload: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(capacity: lengthFieldSize + max(payload.count, paddedSize))
        writer.writeInteger(UInt16(clamping: payload.count))
        writer.writeBytes(payload)
        writer.writeBytes(repeatElement(0, count: max(0, paddedSize - payload.count)))
        return writer.bytes
    }

    static func unwrap(_ plaintext: [UInt8]) throws(DecodeError) -> [UInt8] {
        var reader = ByteReader(plaintext)
        let count = Int(try reader.readInteger(UInt16.self))
        guard count > 0 else { throw .badValue }
        return Array(try reader.readBytes(count))
    }
}
