/// The plaintext of a pairing offer: a group and its cluster key.
public struct PairingOffer: Hashable, Sendable {
    /// The ID of the offering group.
    public var group: UInt64
    /// The group's cluster key.
    public var key: ClusterKey
    /// The key's rotation generation in the offering cluster; 0 for the initial key. A receiver that has keys of its
    /// own treats this key as newer than all keys of both clusters.
    public var generation: UInt32
    /// Whether an operator of the offering group has admitted the receiver.
    public var isAdmission: Bool
    /// Whether the group is already a cluster. The sender may know this only from the node that let it join.
    public var isEstablished: Bool

    /// Creates an offer.
    public init(
        group: UInt64, key: ClusterKey, generation: UInt32 = 0, isAdmission: Bool, isEstablished: Bool = false
    ) {
        self.group = group
        self.key = key
        self.generation = generation
        self.isAdmission = isAdmission
        self.isEstablished = isEstablished
    }
}

extension PairingIdentity {
    /// Seals an offer into a datagram that only `receiver` can open, and only in the run that uses `announcedNonce`.
    /// Returns nil if `receiver` is not a valid public key.
    public func sealOffer(
        _ offer: PairingOffer, to receiver: PairingPublicKey, announcedNonce: PairingNonce, nonce: PairingNonce
    ) -> [UInt8]? {
        var writer = ByteWriter(capacity: 45)
        writer.writeInteger(offer.group)
        writer.writeInteger(UInt8((offer.isAdmission ? 1 : 0) | (offer.isEstablished ? 2 : 0)))
        writer.writeInteger(offer.generation)
        writer.writeBytes(offer.key.bytes)
        let nonces = nonce.bytes + announcedNonce.bytes
        return deriveCipher(with: receiver, sender: publicKey, nonces: nonces)?.seal(
            writer.bytes, header: Self.offerHeader
        )
        .map {
            PairingMessage(
                sender: publicKey, nonce: nonce, body: .offer(to: receiver, nonce: announcedNonce, sealed: $0))
        }
        .map(\.encoded)
    }

    /// Opens an offer sealed for this identity and its current `announcedNonce`; nil for any other offer.
    public func openOffer(
        _ sealed: [UInt8], from sender: PairingPublicKey, nonce: PairingNonce, announcedNonce: PairingNonce
    ) -> PairingOffer? {
        let cipher = deriveCipher(with: sender, sender: sender, nonces: nonce.bytes + announcedNonce.bytes)
        guard let plaintext = cipher?.open(sealed, header: Self.offerHeader) else { return nil }
        var reader = ByteReader(plaintext)
        guard let group = try? reader.readInteger(UInt64.self), let flags = try? reader.readInteger(UInt8.self),
            let generation = try? reader.readInteger(UInt32.self),
            let key = ClusterKey(bytes: Array(reader.readRemainingBytes()))
        else { return nil }
        return PairingOffer(
            group: group, key: key, generation: generation, isAdmission: flags & 1 != 0,
            isEstablished: flags & 2 != 0)
    }

    /// Seals the response to an offer, which proves to `offerer` that this identity has received the offer.
    /// Returns nil if `offerer` is not a valid public key.
    public func sealAcceptance(
        of group: UInt64, from offerer: PairingPublicKey, offerNonce: PairingNonce, nonce: PairingNonce
    ) -> [UInt8]? {
        var writer = ByteWriter(capacity: 8)
        writer.writeInteger(group)
        let nonces = offerNonce.bytes + nonce.bytes
        return deriveCipher(with: offerer, sender: publicKey, nonces: nonces)?.seal(
            writer.bytes, header: Self.acceptHeader
        )
        .map {
            PairingMessage(sender: publicKey, nonce: nonce, body: .accept(to: offerer, nonce: offerNonce, sealed: $0))
        }
        .map(\.encoded)
    }

    /// Opens the response to our offer with `offerNonce`. Returns the group that `sender` joined, or nil if the
    /// response is not authentic.
    public func openAcceptance(
        _ sealed: [UInt8], by sender: PairingPublicKey, nonce: PairingNonce, offerNonce: PairingNonce
    ) -> UInt64? {
        let cipher = deriveCipher(with: sender, sender: sender, nonces: offerNonce.bytes + nonce.bytes)
        guard let plaintext = cipher?.open(sealed, header: Self.acceptHeader), plaintext.count == 8 else { return nil }
        var reader = ByteReader(plaintext)
        return try? reader.readInteger(UInt64.self)
    }

    private static var offerHeader: [UInt8] { Array("offer".utf8) }
    private static var acceptHeader: [UInt8] { Array("accept".utf8) }
}
