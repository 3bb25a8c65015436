internal import Crypto

/// The X25519 public key (RFC 7748 §6.1) that identifies a node to peers with which it shares no cluster key yet.
public struct PairingPublicKey: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The key size in bytes.
    public static let byteCount = 32

    /// The raw public key.
    public let bytes: [UInt8]

    /// Creates a key from 32 bytes; nil for any other count.
    public init?(bytes: some Collection<UInt8>) {
        guard bytes.count == Self.byteCount else { return nil }
        self.bytes = Array(bytes)
    }

    /// The length of a fingerprint in characters.
    public static let fingerprintLength = 24

    /// Twenty hexadecimal digits in groups of four, for people to compare.
    ///
    /// Operators admit a node by its fingerprint, so it has 80 bits: a second preimage takes 2^80 attempts. With 64
    /// bits, a GPU farm would find one within a year.
    public var fingerprint: String {
        let digits = SHA256.hash(data: bytes).prefix(10).map(\.hexadecimal)
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] + digits[$0 + 1] }.joined(separator: "-")
    }

    /// The fingerprint.
    public var description: String { fingerprint }

    /// Orders keys lexicographically by their bytes.
    public static func < (left: PairingPublicKey, right: PairingPublicKey) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

/// A node's X25519 key pair for pairing, generated at first start and stored on the data partition.
public struct PairingIdentity: Sendable {
    /// The raw private key: 32 bytes.
    public let bytes: [UInt8]
    /// The public key that peers see.
    public let publicKey: PairingPublicKey
    private let privateKey: Curve25519.KeyAgreement.PrivateKey

    /// Creates an identity from a 32-byte private key; nil for any other count.
    public init?(bytes: [UInt8]) {
        guard let secret = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: bytes),
            let publicKey = PairingPublicKey(bytes: Array(secret.publicKey.rawRepresentation))
        else { return nil }
        (self.bytes, self.privateKey, self.publicKey) = (bytes, secret, publicKey)
    }

    /// Derives, by X25519 and HKDF, the cipher for a message from `sender` to the other party.
    ///
    /// `nonces` holds one nonce from each party, which prevents replays. Returns nil if `peer` is a low-order point
    /// (RFC 7748 §6.1: the shared secret is all zeros).
    func deriveCipher(with peer: PairingPublicKey, sender: PairingPublicKey, nonces: [UInt8]) -> PairingCipher? {
        guard let peerKey = try? Curve25519.KeyAgreement.PublicKey(rawRepresentation: peer.bytes),
            let shared = try? privateKey.sharedSecretFromKeyAgreement(with: peerKey),
            shared.withUnsafeBytes({ $0.reduce(0, |) }) != 0
        else { return nil }
        let receiver = sender == publicKey ? peer : publicKey
        return PairingCipher(
            shared.hkdfDerivedSymmetricKey(
                using: SHA256.self, salt: nonces, sharedInfo: PairingCipher.hkdfLabel + sender.bytes + receiver.bytes,
                outputByteCount: 32))
    }
}

/// A single-use ChaCha20-Poly1305 key for one pairing message.
struct PairingCipher: Sendable {
    static let hkdfLabel = Array("bramble pairing v1".utf8)
    static let tagByteCount = 16

    private let key: SymmetricKey

    fileprivate init(_ key: SymmetricKey) { self.key = key }

    /// Returns the ciphertext and its tag. The nonce is zero, which is safe because each key seals only one plaintext.
    func seal(_ plaintext: [UInt8], header: [UInt8]) -> [UInt8]? {
        guard let nonce = try? ChaChaPoly.Nonce(data: [UInt8](repeating: 0, count: 12)),
            let box = try? ChaChaPoly.seal(plaintext, using: key, nonce: nonce, authenticating: header)
        else { return nil }
        return Array(box.combined.dropFirst(12))
    }

    /// Returns the plaintext; nil if authentication fails.
    func open(_ sealed: [UInt8], header: [UInt8]) -> [UInt8]? {
        guard let box = try? ChaChaPoly.SealedBox(combined: [UInt8](repeating: 0, count: 12) + sealed),
            let plaintext = try? ChaChaPoly.open(box, using: key, authenticating: header)
        else { return nil }
        return Array(plaintext)
    }
}
