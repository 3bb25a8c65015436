/// Why a payload could not be sealed (encrypted). Nothing was sent. The link stays usable, except after `exhausted`.
public enum SealError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The payload is empty, so it has no kind byte.
    case empty
    /// The payload's first byte is a kind reserved for the handshake (0x00 to 0x0F).
    case reservedKind(UInt8)
    /// The payload has this many bytes, more than `SealedLink.maxPayloadSize`.
    case tooLong(Int)
    /// All sequence numbers of this session are used up. Only a new session can seal again.
    case exhausted
    /// Encryption failed, which never happens for a payload of valid size.
    case cipherFailed

    /// A human-readable explanation.
    public var description: String {
        switch self {
        case .empty: "an empty payload can't be sealed"
        case .reservedKind(let kind): "payloads of kind \(kind) belong to sealing itself"
        case .tooLong(let count): "a payload of \(count) bytes is too long: at most \(SealedLink.maxPayloadSize) fit"
        case .exhausted: "all sequence numbers of this run are used up; the node must start again"
        case .cipherFailed: "the cipher refused to seal"
        }
    }
}
