internal import Crypto

/// The ChaCha20-Poly1305 key derived from one cluster key for one session.
///
/// The nonce is the sequence number, which a session never repeats. Any other session has another boot counter or salt,
/// and so another key. A nonce is therefore never reused under one key.
struct SessionKey: Sendable {
    static let tagByteCount = 16
    private static let nonceByteCount = 12

    private let key: SymmetricKey

    init(_ clusterKey: ClusterKey, _ session: Session) {
        var info = ByteWriter(capacity: Session.byteCount)
        info.writeSession(session)
        key = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: clusterKey.bytes), salt: DerivationLabel.datagram, info: info.bytes,
            outputByteCount: 32)
    }

    /// Returns the ciphertext and its tag; nil if encryption fails, which never happens for datagram-sized input.
    func seal(_ plaintext: [UInt8], header: [UInt8], sequence: UInt64) -> [UInt8]? {
        guard let nonce = try? ChaChaPoly.Nonce(data: Self.nonce(sequence)),
            let box = try? ChaChaPoly.seal(plaintext, using: key, nonce: nonce, authenticating: header)
        else { return nil }
        return Array(box.combined.dropFirst(Self.nonceByteCount))
    }

    /// Returns the plaintext; nil if ciphertext, tag or header fail authentication.
    func open(_ sealed: ArraySlice<UInt8>, header: ArraySlice<UInt8>, sequence: UInt64) -> [UInt8]? {
        guard let box = try? ChaChaPoly.SealedBox(combined: Self.nonce(sequence) + sealed),
            let plaintext = try? ChaChaPoly.open(box, using: key, authenticating: header)
        else { return nil }
        return Array(plaintext)
    }

    /// Four zero bytes and the sequence number (RFC 8439 §2.3 leaves the layout to the protocol).
    private static func nonce(_ sequence: UInt64) -> [UInt8] {
        var writer = ByteWriter(capacity: nonceByteCount)
        writer.writeInteger(0 as UInt32)
        writer.writeInteger(sequence)
        return writer.bytes
    }
}

extension Session {
    /// The encoded size of a session.
    static let byteCount = 32
}

extension ByteWriter {
    mutating func writeSession(_ session: Session) {
        writeNodeID(session.node)
        writeInteger(session.bootCounter)
        writeInteger(session.salt)
    }
}

extension ByteReader {
    mutating func readSession() throws(DecodeError) -> Session {
        Session(node: try readNodeID(), bootCounter: try readInteger(), salt: try readInteger())
    }
}
