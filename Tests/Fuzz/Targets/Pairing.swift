import Wire

/// The target for pairing, in which nodes without a cluster key agree on one. Anyone on the network can send these
/// messages.
extension FuzzTarget {
    private static let localIdentity = PairingIdentity(bytes: Array(repeating: 1, count: 32))
    private static let peerIdentity = PairingIdentity(bytes: Array(repeating: 2, count: 32))

    private static func nonce(_ seed: UInt64) -> PairingNonce {
        var random = SeededGenerator(seed: seed)
        return PairingNonce(using: &random)
    }

    static let pairing = FuzzTarget("pairing", maxLength: PairingMessage.byteCount + 8) {
        guard let localIdentity, let peerIdentity else { return [] }
        let announcement = PairingMessage.Announcement(group: 7, isOpen: true, name: "pi-é")
        let announced = PairingMessage(sender: peerIdentity.publicKey, nonce: nonce(1), body: .announce(announcement))
            .encoded
        let offer = PairingOffer(group: 7, key: TestNodes.key, isAdmission: false)
        return [
            announced,
            peerIdentity.sealOffer(offer, to: localIdentity.publicKey, announcedNonce: nonce(2), nonce: nonce(3)),
            peerIdentity.sealAcceptance(of: 7, from: localIdentity.publicKey, offerNonce: nonce(2), nonce: nonce(4)),
        ].compactMap { $0 }
    } check: { bytes throws(Violation) in
        guard let message = try? PairingMessage(decoding: bytes) else { return }
        try require(PairingMessage.hasMagicPrefix(bytes), "a message that begins as none")
        let encoded = message.encoded
        try require(encoded.count == PairingMessage.byteCount, "a message of \(encoded.count) bytes")
        try require((try? PairingMessage(decoding: encoded)) == message, "a message changes on the way")
        let localIdentity = try require(localIdentity, "no identity")
        switch message.body {
        case .announce(let announcement): try require(announcement.name.utf8.count <= 63, "a long name")
        case .offer(_, _, let sealed):
            // Only an offer that the peer encrypted for this nonce may decrypt.
            let offer = localIdentity.openOffer(
                sealed, from: message.sender, nonce: message.nonce, announcedNonce: nonce(2))
            try require(offer == nil || message.sender == peerIdentity?.publicKey, "a stranger's offer opens")
        case .accept(_, _, let sealed):
            let group = localIdentity.openAcceptance(
                sealed, by: message.sender, nonce: message.nonce, offerNonce: nonce(2))
            try require(group == nil || message.sender == peerIdentity?.publicKey, "a stranger's word counts")
        }
    }
}
