/// Everything about sealing, for one run of one node: what goes out is sealed, what comes in is opened, and who sent it
/// must have answered a fresh challenge before anything it says is passed on.
///
/// Two strangers become known to each other in three datagrams after the first:
///
///     A → B   a message             B does not know A here: counted as unproven
///     B → A   challenge             a cookie, of which B remembers nothing
///     A → B   answer + challenge    the cookie comes back: A is proven to B
///     B → A   answer                B is proven to A
///
/// None of them is larger than the one before it. A datagram recorded earlier can't answer a challenge, so a replay
/// proves nothing; one sent with a false source address draws the challenge to where nobody can answer it.
public struct SealedLink: Sendable {
    /// What a datagram turned out to be.
    public enum ReceiveResult: Hashable, Sendable {
        /// A message of a proven sender, received for the first time. Its payload begins with its kind.
        case message(from: Session, payload: [UInt8])
        /// Nothing to act on; send this back to the address that the datagram came from.
        case reply([UInt8])
        /// The sender has just answered our challenge. Send the reply, if there is one, back to where it came from.
        case verified(Session, reply: [UInt8]?)
        /// A machine that runs now, which is proven, uses our node ID. Told anew with each datagram it sends.
        case duplicateIdentity(Session, reply: [UInt8]?)
        /// Nothing to act on, because of this. It has been counted.
        case dropped(DropReason)
    }

    /// How many bytes a payload may have.
    public static let maxPayloadSize = PaddedPayload.maxPayloadSize

    /// What every datagram begins with, whatever its kind and version: the rest is noise to all nodes.
    public static let magicPrefix = Array(DatagramHeader.magic.prefix(2))

    /// The node that a datagram names as its sender, if it is one of ours; whether that is true, `receive` finds out.
    public static func claimedSender(of datagram: [UInt8]) -> NodeID? {
        datagram.starts(with: magicPrefix) ? (try? DatagramHeader(decoding: datagram))?.session.node : nil
    }

    /// What was dropped, and why.
    public private(set) var drops = DropCounts()

    private var cipher: DatagramCipher
    private var peers: VerifiedPeers
    private let cookies: CookieGenerator
    /// With which key those at an address sealed; kept only while there is more than one.
    private var observedKeys = LRUCache<SocketAddress, ObservedKey>(capacity: VerifiedPeers.maxNodes)

    /// The newest key that a session has sealed with.
    public struct ObservedKey: Hashable, Sendable {
        /// The session: another run may have lost the key.
        public let session: Session
        /// The key.
        public let key: ClusterKey

        /// This session has sealed with this key.
        public init(session: Session, key: ClusterKey) {
            self.session = session
            self.key = key
        }
    }

    /// The link of this session. `secret` is 32 random bytes of this run that nobody else ever learns.
    public init(session: Session, sealingKeys: SealingKeys, secret: [UInt8]) {
        self.init(session: session, sealingKeys: sealingKeys, secret: secret, firstSequence: 0)
    }

    init(session: Session, sealingKeys: SealingKeys, secret: [UInt8], firstSequence: UInt64) {
        cipher = DatagramCipher(session: session, sealingKeys: sealingKeys, firstSequence: firstSequence)
        peers = VerifiedPeers(localNode: session.node)
        cookies = CookieGenerator(secret: secret)
    }

    /// Our session.
    public var session: Session { cipher.session }

    /// The keys in use.
    public var sealingKeys: SealingKeys { cipher.sealingKeys }

    /// How many derived keys are kept now.
    var cachedKeyCount: Int { cipher.cachedKeyCount }

    /// Swaps the keys while everything runs. Who is proven stays proven.
    public mutating func replaceKeys(_ sealingKeys: SealingKeys) {
        cipher.replaceKeys(sealingKeys)
        drops.removeSources(with: sealingKeys.keys.map(\.hint))
        if sealingKeys.keys.count == 1 { observedKeys.removeAll() }
    }

    /// With which key the one at this address, who is proven, has sealed: it surely has that one. Nil if none was heard
    /// while there was more than one key.
    public func observedKey(at address: SocketAddress) -> ObservedKey? { observedKeys.peek(address) }

    /// Whether this session has answered a challenge from this address.
    public func isVerified(_ session: Session, at address: SocketAddress) -> Bool {
        peers.isVerified(session, at: address)
    }

    /// Seals a payload, whose first byte is its kind, into one datagram of at most 1,200 bytes. With the newest key,
    /// unless another of the keys is asked for.
    public mutating func seal(_ payload: [UInt8], under key: ClusterKey? = nil) throws(SealError) -> [UInt8] {
        if let kind = payload.first, HandshakeMessage.reservedKinds.contains(kind) { throw .reservedKind(kind) }
        return try cipher.seal(payload, under: key)
    }

    /// Opens a datagram that came from this address at this time.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> ReceiveResult {
        let received =
            switch cipher.open(datagram) {
            case .dropped(let reason): ReceiveResult.dropped(reason)
            case .opened(let opened): receive(opened, from: source, at: now)
            }
        if case .dropped(let reason) = received {
            let isUnknownKey = reason == .otherCluster || reason == .droppedKey
            let header = isUnknownKey ? try? DatagramHeader(decoding: datagram) : nil
            drops.record(reason, from: source, header: header, at: now)
        }
        return received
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
        guard isSenderVerified else { return challenge(opened, at: source, now: now) }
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
                ?? .dropped(.unproven)
        case .response(let cookie, let challenge):
            guard cookies.isValid(cookie, from: opened.session, at: source, now: now) else {
                return .dropped(.badAnswer)
            }
            peers.markVerified(opened.session, at: source, sequence: opened.sequence, now: now)
            drops.removeSource(.unproven, from: source.ip)
            recordKey(of: opened, at: source)
            let reply = challenge.flatMap { sealResponse($0, challenge: nil, under: opened.key) }
            return handshakeResult(opened.session, wasVerified: isSenderVerified, reply: reply)
        case nil:
            return .dropped(.malformed)
        }
    }

    /// What a right answer means.
    private func handshakeResult(_ sender: Session, wasVerified: Bool, reply: [UInt8]?) -> ReceiveResult {
        if sender.node == session.node { return .duplicateIdentity(sender, reply: reply) }
        if !wasVerified { return .verified(sender, reply: reply) }
        return reply.map { .reply($0) } ?? .dropped(.alreadyProven)
    }

    /// Asks a sender to prove itself. This is counted although there is something to send.
    private mutating func challenge(
        _ opened: DatagramCipher.OpenedDatagram, at source: SocketAddress, now: Instant
    ) -> ReceiveResult {
        let cookie = cookies.makeCookie(for: opened.session, at: source, now: now)
        let message = HandshakeMessage.challenge(opened.session, cookie).encoded
        guard let datagram = try? cipher.seal(message, under: opened.key) else {
            return .dropped(.unproven)
        }
        drops.record(.unproven, from: source, at: now)
        return .reply(datagram)
    }

    /// Under the key that the question was sealed with, for the asker may have no other. Nil if the sequence numbers are
    /// used up.
    private mutating func sealResponse(_ cookie: Cookie, challenge: Cookie?, under key: ClusterKey) -> [UInt8]? {
        try? cipher.seal(HandshakeMessage.response(cookie, challenge: challenge).encoded, under: key)
    }

    /// A session that has once sealed with a newer key does not lose it by sealing with an older one.
    private mutating func recordKey(of opened: DatagramCipher.OpenedDatagram, at source: SocketAddress) {
        guard sealingKeys.keys.count > 1 else { return }
        func keyIndex(_ key: ClusterKey) -> Int { sealingKeys.keys.firstIndex(of: key) ?? .max }
        if let known = observedKeys.peek(source), known.session == opened.session,
            keyIndex(known.key) <= keyIndex(opened.key)
        {
            return
        }
        observedKeys.insert(ObservedKey(session: opened.session, key: opened.key), for: source)
    }
}
