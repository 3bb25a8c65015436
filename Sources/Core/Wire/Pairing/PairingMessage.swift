/// A message between nodes that share no cluster key yet.
///
/// All pairing datagrams have the same length, which prevents traffic amplification. The byte offsets:
///
///     0  magic "BRP"   3  version   4  kind   5  sender's key (32)   37  sender's nonce (16)   53  body   192
public struct PairingMessage: Hashable, Sendable {
    /// The type of a message and its fields.
    public enum Body: Hashable, Sendable {
        /// Announces the sender's presence, group and name.
        case announce(Announcement)
        /// Offers the group's cluster key, sealed for the key `to` and bound to the nonce that the receiver announced.
        case offer(to: PairingPublicKey, nonce: PairingNonce, sealed: [UInt8])
        /// Confirms to the key `to` that its offer with this nonce was accepted.
        case accept(to: PairingPublicKey, nonce: PairingNonce, sealed: [UInt8])
    }

    /// The pairing state that a node broadcasts about itself.
    public struct Announcement: Hashable, Sendable {
        /// The ID of the node's pairing group: the nodes that have agreed on one key so far.
        public var group: UInt64
        /// Whether the node pairs automatically, without an operator's approval.
        public var isOpen: Bool
        /// Whether the node's group is already a cluster, which the node won't leave for another open group.
        public var isEstablished: Bool
        /// Whether the node asks to be admitted and will accept the key of the group that admits it.
        public var requestsAdmission: Bool
        /// Whether the node has private pages, which may become public when it takes another cluster's settings.
        public var hasPrivatePages = false
        /// The node's display name, at most 63 bytes.
        public var name: String

        /// Creates an announcement.
        public init(
            group: UInt64, isOpen: Bool, isEstablished: Bool = false, requestsAdmission: Bool = false, name: String
        ) {
            self.group = group
            self.isOpen = isOpen
            self.isEstablished = isEstablished
            self.requestsAdmission = requestsAdmission
            self.name = name
        }
    }

    /// The size of every pairing datagram.
    public static let byteCount = 192
    /// The first three bytes.
    public static let magic = Array("BRP".utf8)
    private static let version: UInt8 = 1
    private static let maxNameLength = 63

    /// The sender's public key. Authenticated in offers and acceptances, but not in announcements.
    public var sender: PairingPublicKey
    /// The sender's nonce for this run, or for this offer.
    public var nonce: PairingNonce
    /// The message type and its fields.
    public var body: Body

    /// Creates a message.
    public init(sender: PairingPublicKey, nonce: PairingNonce, body: Body) {
        self.sender = sender
        self.nonce = nonce
        self.body = body
    }
}

/// A random 16-byte nonce that binds pairing messages to one exchange.
public struct PairingNonce: Hashable, Sendable {
    /// The nonce size in bytes.
    public static let byteCount = 16
    /// The bytes.
    public let bytes: [UInt8]

    /// Generates a random nonce.
    public init(using random: inout some RandomNumberGenerator) {
        var writer = ByteWriter(capacity: Self.byteCount)
        for _ in 0..<2 { writer.writeInteger(random.next() as UInt64) }
        bytes = writer.bytes
    }

    init(unchecked bytes: ArraySlice<UInt8>) { self.bytes = Array(bytes) }
}

extension PairingMessage {
    /// The message as a datagram, zero-padded to `byteCount`.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: Self.byteCount)
        writer.writeBytes(Self.magic)
        writer.writeInteger(Self.version)
        writer.writeInteger(kind)
        writer.writeBytes(sender.bytes)
        writer.writeBytes(nonce.bytes)
        switch body {
        case .announce(let announcement):
            writer.writeInteger(announcement.group)
            writer.writeInteger(announcement.flags)
            var name = announcement.name[...]
            while name.utf8.count > Self.maxNameLength { name = name.dropLast() }
            writer.writeString(String(name))
        case .offer(let to, let nonce, let sealed), .accept(let to, let nonce, let sealed):
            writer.writeBytes(to.bytes)
            writer.writeBytes(nonce.bytes)
            writer.writeInteger(UInt8(clamping: sealed.count))
            writer.writeBytes(sealed.prefix(Int(UInt8.max)))
        }
        let paddingCount = max(0, Self.byteCount - writer.bytes.count)
        writer.writeBytes([UInt8](repeating: 0, count: paddingCount))
        return writer.bytes
    }

    /// Whether the datagram starts with the magic bytes of a pairing message.
    public static func hasMagicPrefix(_ datagram: [UInt8]) -> Bool { datagram.starts(with: magic) }

    /// Decodes an untrusted datagram. Bytes after the last known field are ignored, so newer versions can add fields.
    public init(decoding datagram: [UInt8]) throws(DecodeError) {
        guard datagram.count >= Self.byteCount else { throw .truncated }
        guard datagram.count == Self.byteCount else { throw .trailingBytes }
        var reader = ByteReader(datagram)
        guard try reader.readBytes(Self.magic.count).elementsEqual(Self.magic) else { throw .badValue }
        guard try reader.readInteger(UInt8.self) == Self.version else { throw .badValue }
        let kind = try reader.readInteger(UInt8.self)
        sender = try reader.readPairingPublicKey()
        nonce = PairingNonce(unchecked: try reader.readBytes(PairingNonce.byteCount))
        switch kind {
        case 1:
            let (group, flags) = (try reader.readInteger(UInt64.self), try reader.readInteger(UInt8.self))
            let name = try reader.readString()
            guard name.utf8.count <= Self.maxNameLength else { throw .badValue }
            body = .announce(Announcement(group: group, flags: flags, name: name))
        case 2, 3:
            let to = try reader.readPairingPublicKey()
            let nonce = PairingNonce(unchecked: try reader.readBytes(PairingNonce.byteCount))
            let sealed = Array(try reader.readBytes(Int(try reader.readInteger(UInt8.self))))
            body =
                kind == 2
                ? .offer(to: to, nonce: nonce, sealed: sealed) : .accept(to: to, nonce: nonce, sealed: sealed)
        default: throw .badValue
        }
    }

    private var kind: UInt8 {
        switch body {
        case .announce: 1
        case .offer: 2
        case .accept: 3
        }
    }
}

extension PairingMessage.Announcement {
    fileprivate var flags: UInt8 {
        (isOpen ? 1 : 0) | (isEstablished ? 2 : 0) | (requestsAdmission ? 4 : 0) | (hasPrivatePages ? 8 : 0)
    }

    fileprivate init(group: UInt64, flags: UInt8, name: String) {
        self.init(
            group: group, isOpen: flags & 1 != 0, isEstablished: flags & 2 != 0, requestsAdmission: flags & 4 != 0,
            name: name)
        hasPrivatePages = flags & 8 != 0
    }
}

extension ByteReader {
    fileprivate mutating func readPairingPublicKey() throws(DecodeError) -> PairingPublicKey {
        guard let key = PairingPublicKey(bytes: try readBytes(PairingPublicKey.byteCount)) else { throw .badValue }
        return key
    }
}
