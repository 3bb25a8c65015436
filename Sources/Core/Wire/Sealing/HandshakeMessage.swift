/// A message of the challenge-response handshake with which `SealedLink` verifies a sender.
enum HandshakeMessage: Hashable, Sendable {
    /// Asks this session to echo the cookie from the address that the challenge was sent to.
    case challenge(Session, Cookie)
    /// Echoes a cookie. Includes the responder's own challenge if it has not verified the challenger yet.
    case response(Cookie, challenge: Cookie?)

    /// The message kinds (a payload's first byte) that are reserved for the handshake.
    static let reservedKinds: ClosedRange<UInt8> = 0x00...0x0F
    private static let challengeKind: UInt8 = 0x01
    private static let responseKind: UInt8 = 0x02

    /// Whether `init(decoding:)` supports this message kind.
    static func isKnownKind(_ kind: UInt8) -> Bool { kind == challengeKind || kind == responseKind }

    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: PaddedPayload.paddedSize)
        switch self {
        case .challenge(let session, let cookie):
            writer.writeInteger(Self.challengeKind)
            writer.writeSession(session)
            writer.writeBytes(cookie.bytes)
        case .response(let cookie, let challenge):
            writer.writeInteger(Self.responseKind)
            writer.writeBytes(cookie.bytes)
            writer.writeBytes(challenge?.bytes ?? [])
        }
        return writer.bytes
    }

    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload)
        switch try reader.readInteger(UInt8.self) {
        case Self.challengeKind:
            self = .challenge(try reader.readSession(), try Self.readCookie(&reader))
        case Self.responseKind:
            let cookie = try Self.readCookie(&reader)
            self = .response(cookie, challenge: reader.readableBytes == 0 ? nil : try Self.readCookie(&reader))
        default:
            throw .badValue
        }
        try reader.expectEnd()
    }

    private static func readCookie(_ reader: inout ByteReader) throws(DecodeError) -> Cookie {
        guard let cookie = Cookie(bytes: try reader.readBytes(Cookie.byteCount)) else { throw .badValue }
        return cookie
    }
}
