internal import Crypto

/// The X25519 key pair of this home. Every node of the home has it, and no other home does.
public struct HomeIdentity: Hashable, Sendable, CustomStringConvertible {
    /// The size of a private or public key, in bytes.
    public static let keySize = 32

    let privateKey: [UInt8]
    /// The key that other homes know.
    public let publicKey: [UInt8]
    /// The ID that follows from the public key.
    public let id: HomeID

    /// Creates an identity from ``keySize`` random bytes; nil for any other count.
    public init?(privateKey: [UInt8]) {
        guard let key = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: privateKey) else { return nil }
        (self.privateKey, publicKey) = (privateKey, Array(key.publicKey.rawRepresentation))
        id = HomeID(publicKey: publicKey)
    }

    /// Returns the pre-shared key of the link to another home, which derives the same one; nil for a weak public key.
    public func linkKey(with peerKey: [UInt8]) -> [UInt8]? {
        guard let own = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: privateKey),
            let peer = try? Curve25519.KeyAgreement.PublicKey(rawRepresentation: peerKey),
            let secret = try? own.sharedSecretFromKeyAgreement(with: peer),
            secret.withUnsafeBytes({ $0.contains { $0 != 0 } })
        else { return nil }
        let keys = publicKey.lexicographicallyPrecedes(peerKey) ? publicKey + peerKey : peerKey + publicKey
        return secret.hkdfDerivedSymmetricKey(
            using: SHA256.self, salt: Array("bramble home link 1".utf8), sharedInfo: keys, outputByteCount: 32
        ).withUnsafeBytes { Array($0) }
    }

    /// The ID, so that the private key can't reach a log.
    public var description: String { id.description }
}

extension HomeID {
    /// Derives the ID of the home with this public key.
    public init(publicKey: [UInt8]) {
        self.init(SHA256.hash(data: publicKey).prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }
}
