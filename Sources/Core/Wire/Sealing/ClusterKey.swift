internal import Crypto

/// The 32-byte secret that the nodes of a cluster share. Any node that holds it is trusted.
///
/// Its descriptions show the fingerprint, never the key, so that logging cannot leak it.
public struct ClusterKey: Hashable, Sendable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    /// The key size in bytes.
    public static let byteCount = 32

    /// The raw key, which is secret.
    public let bytes: [UInt8]

    /// A four-byte key ID, derived one-way from the key. Every datagram carries the hint of its key in cleartext.
    public let hint: UInt32

    /// Creates a key from 32 bytes; nil for any other count.
    public init?(bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        self.init(unchecked: bytes)
    }

    /// Generates a key from `random`. Outside of tests, use `generate()`.
    public init(using random: inout some RandomNumberGenerator) {
        var writer = ByteWriter(capacity: Self.byteCount)
        for _ in 0..<4 { writer.writeInteger(random.next() as UInt64) }
        self.init(unchecked: writer.bytes)
    }

    /// Generates a key from the system's random source.
    public static func generate() -> ClusterKey {
        var system = SystemRandomNumberGenerator()
        return ClusterKey(using: &system)
    }

    init(unchecked bytes: [UInt8]) {
        self.bytes = bytes
        hint = Self.derive(bytes, "hint", count: 4).reduce(0) { $0 << 8 | UInt32($1) }
    }

    /// Sixteen hexadecimal digits in groups of four, derived one-way from the key: safe to show and to compare.
    public var fingerprint: String {
        let digits = Self.derive(bytes, "fingerprint", count: 8).map(\.hexadecimal)
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] + digits[$0 + 1] }.joined(separator: "-")
    }

    /// The salt for hashing clients in the visitor statistics: the same on all nodes, and unpredictable without the
    /// key.
    public var visitorSalt: UInt64 { Self.derive(bytes, "visitors", count: 8).reduce(0) { $0 << 8 | UInt64($1) } }

    /// The number of the pairing group that is created with this key. It is public, and reveals nothing of the key.
    public var pairingGroup: UInt64 { Self.derive(bytes, "pairing group", count: 8).reduce(0) { $0 << 8 | UInt64($1) } }

    /// The 32-byte TLS pre-shared key with which two nodes prove to each other that they hold this cluster key.
    ///
    /// It is derived for streams only, so its use in TLS cannot weaken the datagram keys.
    public var tlsPreSharedKey: [UInt8] { Self.derive(bytes, "stream tls psk", count: 32) }

    /// The fingerprint, never the key.
    public var description: String { "cluster key \(fingerprint)" }

    /// The fingerprint, never the key.
    public var debugDescription: String { description }

    /// Shows the fingerprint, never the key.
    public var customMirror: Mirror { Mirror(self, children: ["fingerprint": fingerprint]) }

    /// Hashes only the hint, because a key is looked up for every datagram. Equal keys have equal hints.
    public func hash(into hasher: inout Hasher) { hasher.combine(hint) }

    /// Derives `count` bytes for `purpose` from the key `bytes` with HKDF-SHA256.
    static func derive(_ bytes: [UInt8], _ purpose: String, count: Int) -> [UInt8] {
        let derived = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: bytes), salt: DerivationLabel.clusterKey, info: Array(purpose.utf8),
            outputByteCount: count)
        return derived.withUnsafeBytes { Array($0) }
    }
}

/// Domain separation labels for key derivation (RFC 5869 §3.1 and §3.2).
enum DerivationLabel {
    static let clusterKey = Array("bramble cluster key v1".utf8)
    static let datagram = Array("bramble datagram v1".utf8)
    static let checksum = Array("bramble key checksum v1".utf8)
}
