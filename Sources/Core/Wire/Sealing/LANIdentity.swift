/// The identity that the whole cluster presents to its LAN, above all to the DHCP server.
///
/// It is derived one-way from the cluster key when first needed. After that it is replicated separately, so it survives
/// key rotation.
public struct LANIdentity: Hashable, Sendable {
    /// The seed size in bytes.
    public static let byteCount = 16

    /// The bytes that the identifiers are built from. Not secret: the DHCP server sees most of them.
    public let seed: [UInt8]

    /// Creates an identity from 16 bytes; nil for any other count.
    public init?(seed: [UInt8]) {
        guard seed.count == Self.byteCount else { return nil }
        self.seed = seed
    }

    /// Derives a cluster's initial identity from its key.
    public init(of key: ClusterKey) {
        seed = ClusterKey.derive(key.bytes, "lan identity", count: Self.byteCount)
    }

    /// A locally administered, unicast MAC address.
    public var hardwareAddress: [UInt8] { [seed[0] & 0xFC | 0x02] + seed[1..<6] }

    /// The DHCP client identifier (RFC 4361 §6.1): type 255, IAID 1, and a DUID-UUID (RFC 6355) of UUID version 8 (RFC
    /// 9562 §5.8).
    public var clientIdentifier: [UInt8] {
        var uuid = seed
        uuid[6] = uuid[6] & 0x0F | 0x80
        uuid[8] = uuid[8] & 0x3F | 0x80
        return [255, 0, 0, 0, 1, 0, 4] + uuid
    }
}
