/// The secure datagram layer of one session: encryption, replay protection and sender verification.
///
/// To *seal* is to encrypt and authenticate with the cluster key. A sender's messages are delivered only after it has
/// answered a fresh challenge. Two nodes verify each other in three datagrams after the first:
///
///     A → B   a message              B has not verified A at this address: counted as unverified
///     B → A   challenge              a stateless cookie
///     A → B   response + challenge   the cookie is echoed: B has verified A
///     B → A   response               A has verified B
///
/// No datagram is larger than the one before it. A replayed datagram cannot answer a challenge, and a spoofed source
/// address sends the challenge to a host that cannot answer it.
public struct SealedLink: Sendable {
    /// The outcome of receiving a datagram.
    public enum ReceiveResult: Hashable, Sendable {
        /// A new message from a verified sender. The payload's first byte is its kind.
        case message(from: Session, payload: [UInt8])
        /// A handshake datagram to send back to the source address. There is no message to deliver.
        case reply([UInt8])
        /// The sender has just answered our challenge. Send the reply, if any, back to the source address.
        case verified(Session, reply: [UInt8]?)
        /// Another running, verified machine uses our node ID. Reported for each datagram that it sends.
        case duplicateIdentity(Session, reply: [UInt8]?)
        /// The datagram was dropped and counted.
        case dropped(DropReason)
    }

    /// The maximum payload size in bytes.
    public static let maxPayloadSize = PaddedPayload.maxPayloadSize

    /// The first bytes of every Bramble datagram, of any kind and version. Datagrams without them can be filtered out.
    public static let magicPrefix = Array(DatagramHeader.magic.prefix(2))

    /// The unauthenticated node ID in a datagram's header; nil if it is not a Bramble datagram. `receive` verifies it.
    public static func claimedSender(of datagram: [UInt8]) -> NodeID? {
        datagram.starts(with: magicPrefix) ? (try? DatagramHeader(decoding: datagram))?.session.node : nil
    }

    /// The counters of dropped datagrams.
    public private(set) var drops = DropCounts()

    private var cipher: DatagramCipher
    private var peers: VerifiedPeers
    private let cookies: CookieGenerator
    /// The newest key that each peer address has sealed with. Tracked only while there is more than one key.
    private var observedKeys = LRUCache<SocketAddress, ObservedKey>(capacity: VerifiedPeers.maxNodes)

    /// The newest key that a session has sealed with.
    public struct ObservedKey: Hashable, Sendable {
        /// The session that used the key. A later session of the node may have lost it.
        public let session: Session
        /// The cluster key that the session used.
        public let key: ClusterKey

        /// Creates the observation that `session` has sealed with `key`.
        public init(session: Session, key: ClusterKey) {
            self.session = session
            self.key = key
        }
    }

    /// Creates the link for `session`. `secret` is the cookie key: 32 random bytes, private to this session.
    public init(session: Session, sealingKeys: SealingKeys, secret: [UInt8]) {
        self.init(session: session, sealingKeys: sealingKeys, secret: secret, firstSequence: 0)
    }

    init(session: Session, sealingKeys: SealingKeys, secret: [UInt8], firstSequence: UInt64) {
        cipher = DatagramCipher(session: session, sealingKeys: sealingKeys, firstSequence: firstSequence)
        peers = VerifiedPeers(localNode: session.node)
        cookies = CookieGenerator(secret: secret)
    }

    /// The local session.
    public var session: Session { cipher.session }

    /// The keys in use.
    public var sealingKeys: SealingKeys { cipher.sealingKeys }

    /// The number of cached session keys of peers.
    var cachedKeyCount: Int { cipher.cachedKeyCount }

    /// Replaces the cluster keys at runtime. Verified peers stay verified.
    public mutating func replaceKeys(_ sealingKeys: SealingKeys) {
        cipher.replaceKeys(sealingKeys)
        drops.removeSources(with: sealingKeys.keys.map(\.hint))
        if sealingKeys.keys.count == 1 { observedKeys.removeAll() }
    }

    /// The newest key that the verified peer at `address` has sealed with, and so certainly holds. Nil if nothing was
    /// received from it while there was more than one key.
    public func observedKey(at address: SocketAddress) -> ObservedKey? { observedKeys.peek(address) }

    /// Whether this session has answered a challenge from this address.
    public func isVerified(_ session: Session, at address: SocketAddress) -> Bool {
        peers.isVerified(session, at: address)
    }

    /// Seals a payload, whose first byte is its kind, into one datagram of at most 1,200 bytes. Uses the newest key
    /// unless `key` selects another of the sealing keys.
    public mutating func seal(_ payload: [UInt8], under key: ClusterKey? = nil) throws(SealError) -> [UInt8] {
        if let kind = payload.first, HandshakeMessage.reservedKinds.contains(kind) { throw .reservedKind(kind) }
        return try cipher.seal(payload, under: key)
    }

    /// Decrypts a datagram, checks it for replay and verifies its sender. Drops are counted in `drops`.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> ReceiveResult {
        let result =
            switch cipher.open(datagram) {
            case .dropped(let reason): ReceiveResult.dropped(reason)
            case .opened(let opened): receive(opened, from: source, at: now)
            }
        if case .dropped(let reason) = result {
            let isUnknownKey = reason == .otherCluster || reason == .droppedKey
            let header = isUnknownKey ? try? DatagramHeader(decoding: datagram) : nil
            drops.record(reason, from: source, header: header, at: now)
        }
        return result
    }

    private mutating func receive(
        _ opened: DatagramCipher.OpenedDatagram, from source: SocketAddress, at now: Instant
    ) -> ReceiveResult {
        switch peers.status(of: opened.session, at: source, sequence: opened.sequence, now: now) {
        case .replayed: .dropped(.replayed)
        case .tooOld: .dropped(.tooOld)
        case .retired: .dropped(.retired)
        case .verified: receive(opened, from: source, at: now, isSenderVerified: true)
        case .unverified: receive(opened, from: source, at: now, isSenderVerified: false)
        }
    }

    private mutating func receive(
        _ opened: DatagramCipher.OpenedDatagram, from source: SocketAddress, at now: Instant, isSenderVerified: Bool
    ) -> ReceiveResult {
        if let kind = opened.payload.first, HandshakeMessage.reservedKinds.contains(kind) {
            return handleHandshake(kind, opened, from: source, at: now, isSenderVerified: isSenderVerified)
        }
        guard isSenderVerified else { return challengeSender(of: opened, at: source, now: now) }
        peers.accept(opened.session, at: source, sequence: opened.sequence, now: now)
        recordKey(of: opened, at: source)
        if opened.session.node == session.node { return .duplicateIdentity(opened.session, reply: nil) }
        return .message(from: opened.session, payload: opened.payload)
    }

    private mutating func handleHandshake(
        _ kind: UInt8, _ opened: DatagramCipher.OpenedDatagram, from source: SocketAddress, at now: Instant,
        isSenderVerified: Bool
    ) -> ReceiveResult {
        guard HandshakeMessage.isKnownKind(kind) else { return .dropped(.unknownKind) }
        switch try? HandshakeMessage(decoding: opened.payload) {
        case .challenge(let challenged, let cookie):
            guard challenged == session else { return .dropped(.misdirected) }
            if isSenderVerified { peers.accept(opened.session, at: source, sequence: opened.sequence, now: now) }
            let counterChallenge =
                isSenderVerified ? nil : cookies.makeCookie(for: opened.session, at: source, now: now)
            return sealResponse(cookie, challenge: counterChallenge, under: opened.key).map { .reply($0) }
                ?? .dropped(.unverified)
        case .response(let cookie, let challenge):
            guard cookies.isValid(cookie, from: opened.session, at: source, now: now) else {
                return .dropped(.invalidResponse)
            }
            peers.markVerified(opened.session, at: source, sequence: opened.sequence, now: now)
            drops.removeSource(.unverified, from: source.ip)
            recordKey(of: opened, at: source)
            let reply = challenge.flatMap { sealResponse($0, challenge: nil, under: opened.key) }
            return handshakeResult(opened.session, wasVerified: isSenderVerified, reply: reply)
        case nil:
            return .dropped(.malformed)
        }
    }

    /// The result to report for a valid challenge response.
    private func handshakeResult(_ sender: Session, wasVerified: Bool, reply: [UInt8]?) -> ReceiveResult {
        if sender.node == session.node { return .duplicateIdentity(sender, reply: reply) }
        if !wasVerified { return .verified(sender, reply: reply) }
        return reply.map { .reply($0) } ?? .dropped(.alreadyVerified)
    }

    /// Challenges an unverified sender. Its datagram counts as dropped, although there is a reply to send.
    private mutating func challengeSender(
        of opened: DatagramCipher.OpenedDatagram, at source: SocketAddress, now: Instant
    ) -> ReceiveResult {
        let cookie = cookies.makeCookie(for: opened.session, at: source, now: now)
        let message = HandshakeMessage.challenge(opened.session, cookie).encoded
        guard let datagram = try? cipher.seal(message, under: opened.key) else {
            return .dropped(.unverified)
        }
        if peers.isActive(opened.session, now: now) {
            // A copy from a repeater or a replay. The sender has a working path, so the source shows no fault.
            drops.record(.unverified)
        } else {
            drops.record(.unverified, from: source, at: now)
        }
        return .reply(datagram)
    }

    /// Seals a response with the challenge's key, which may be the challenger's only one. Nil if the sequence numbers
    /// are exhausted.
    private mutating func sealResponse(_ cookie: Cookie, challenge: Cookie?, under key: ClusterKey) -> [UInt8]? {
        try? cipher.seal(HandshakeMessage.response(cookie, challenge: challenge).encoded, under: key)
    }

    /// Records the key that the sender used, unless the same session has already used a newer one.
    private mutating func recordKey(of opened: DatagramCipher.OpenedDatagram, at source: SocketAddress) {
        guard sealingKeys.keys.count > 1 else { return }
        func keyIndex(_ key: ClusterKey) -> Int { sealingKeys.keys.firstIndex(of: key) ?? .max }
        if let observed = observedKeys.peek(source), observed.session == opened.session,
            keyIndex(observed.key) <= keyIndex(opened.key)
        {
            return
        }
        observedKeys.insert(ObservedKey(session: opened.session, key: opened.key), for: source)
    }
}
