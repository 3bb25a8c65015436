internal import Crypto

/// What a node is known by to others before they have a key in common: an X25519 public key (RFC 7748 §6.1).
public struct PairingPublicKey: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// How many bytes it has: 32.
    public static let byteCount = 32

    /// The key itself. No secret.
    public let bytes: [UInt8]

    /// The key of these 32 bytes; nil for any other count.
    public init?(bytes: some Collection<UInt8>) {
        guard bytes.count == Self.byteCount else { return nil }
        self.bytes = Array(bytes)
    }

    /// How many characters a fingerprint has: 24.
    public static let fingerprintLength = 24

    /// Twenty hexadecimal digits in groups of four, for people to compare.
    ///
    /// A person's word rests on it. Somebody who has seen it must make 2^80 keys to find another with the same; of
    /// 64 bits, a room full of graphics cards finds one within a year.
    public var fingerprint: String {
        let digits = SHA256.hash(data: bytes).prefix(10).map(\.hexadecimal)
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] + digits[$0 + 1] }.joined(separator: "-")
    }

    /// Its fingerprint.
    public var description: String { fingerprint }

    /// Orders keys as their bytes are ordered.
    public static func < (left: PairingPublicKey, right: PairingPublicKey) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

/// The secret behind a `PairingPublicKey`: made at first start, kept on the data partition.
public struct PairingIdentity: Sendable {
    /// The secret key: 32 bytes.
    public let bytes: [UInt8]
    /// What the others know of it.
    public let publicKey: PairingPublicKey
    private let privateKey: Curve25519.KeyAgreement.PrivateKey

    /// The identity of these 32 secret bytes; nil for any other count.
    public init?(bytes: [UInt8]) {
        guard let secret = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: bytes),
            let publicKey = PairingPublicKey(bytes: Array(secret.publicKey.rawRepresentation))
        else { return nil }
        (self.bytes, self.privateKey, self.publicKey) = (bytes, secret, publicKey)
    }

    /// What both ends of a conversation derive, and nobody else: a key for what `sender` says to the other one. Nil if the
    /// other key is of the few that agree with every secret (RFC 7748 §6.1: the result is all zeros).
    ///
    /// It holds for two nonces, of which each end has chosen one, so that nothing recorded earlier opens with it.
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

/// A key that seals one message of one conversation.
struct PairingCipher: Sendable {
    static let hkdfLabel = Array("bramble pairing v1".utf8)
    static let tagByteCount = 16

    private let key: SymmetricKey

    fileprivate init(_ key: SymmetricKey) { self.key = key }

    /// The ciphertext and its tag. One key seals one plaintext only: the nonce is zero.
    func seal(_ plaintext: [UInt8], header: [UInt8]) -> [UInt8]? {
        guard let nonce = try? ChaChaPoly.Nonce(data: [UInt8](repeating: 0, count: 12)),
            let box = try? ChaChaPoly.seal(plaintext, using: key, nonce: nonce, authenticating: header)
        else { return nil }
        return Array(box.combined.dropFirst(12))
    }

    /// The plaintext; nil if anything is not as it was sealed.
    func open(_ sealed: [UInt8], header: [UInt8]) -> [UInt8]? {
        guard let box = try? ChaChaPoly.SealedBox(combined: [UInt8](repeating: 0, count: 12) + sealed),
            let plaintext = try? ChaChaPoly.open(box, using: key, authenticating: header)
        else { return nil }
        return Array(plaintext)
    }
}
