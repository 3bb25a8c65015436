public import Wire

/// How nodes that were given no key agree on one.
///
/// At first each node is a group of its own, with a key of its own, and *open*. Of two open groups that hear each other
/// the one with the higher number joins the other, unless it is a cluster already (*established*) and the other is not: a
/// node of the group that stays offers the key, sealed for the other alone by X25519. So all nodes of one network end up
/// in the group with the lowest number, in whatever order they start. Some minutes after the last one came the group
/// *closes*, all of it as soon as one of it does. From then on a person has to admit whoever comes.
///
/// Whoever comes to an established group that gathers is *led* there: it takes its former group along, whatever the numbers.
/// But that the group is established is a mere word, and a stranger may say it of a group for each node. So between groups of
/// led nodes the lower number wins again, until they close.
///
/// Whoever is on the network while a group is open can join it, or gather its nodes in a group of its own. That is the price
/// of having nothing to type. And whoever goes on and on can part nodes: by a flood, or by two keys for one group. But single
/// offers do not part those who have found each other while they gather:
///
/// - Only who has proven by an agreement that the owner of a key is in the group, and the members of the cluster, count as
///   found, and keep it open.
/// - Who has company goes to another group only where that one gathers, and gathers there as well for a while, so that
///   its company is offered the same; and not when its own group is about to be complete, but for following one of it. An
///   admission would part it from them: it takes one only when it is by itself, or from the node that a person has named.
public struct Pairing: Sendable {
    /// What this node keeps on disk.
    public internal(set) var record: PairingRecord
    /// When the group closes; nil unless it is open.
    public internal(set) var closesAt: Instant?
    /// How many datagrams had no effect, by reason.
    public internal(set) var ignored: [PairingIgnoreReason: UInt64] = [:]

    /// In which rotation the group's key came.
    var generation: UInt32 = 0
    /// The hints of the keys that the group has dropped: it takes none of them again.
    var droppedKeyHints: [UInt32] = []

    let configuration: Configuration
    let identity: PairingIdentity
    private let name: String
    private var random: SeededGenerator
    let makeSecureNonce: @Sendable () -> PairingNonce
    /// What offers to this run have to name.
    var announcedNonce: PairingNonce
    /// Whether a person has said by the configuration where the node belongs: then it takes nobody's key.
    var isKeyConfigured: Bool
    var rateLimiter = KeyAgreementRateLimiter()
    var candidates: PairingCandidates
    /// Who has proven to be in this group.
    var verifiedPeers: Set<PairingPublicKey> = []
    /// The other members of the cluster: all that it has had, and those that are present.
    var memberCounts = (ever: 0, present: 0)
    /// Whom a person has admitted, and until when that holds.
    var admitted: [PairingPublicKey: Instant] = [:]
    /// Until when it asks another group to admit it, though its own is complete.
    var requestExpiresAt: Instant?
    /// Whose key it takes meanwhile: nobody else proves to be of that group.
    var expectedFingerprint: String?
    /// The key with that fingerprint, once it was heard: to make one of every key that is heard again is a lot of work.
    var expectedKey: PairingPublicKey?
    /// Whether a person has opened the group again: then it stays open though other members are closed.
    var isReopened = false
    /// Whether an earlier run has had company in this group. It gathers on for now, for its company may have gone to another
    /// group meanwhile, and be gathering there; but it goes nowhere, for it may be complete as well.
    var restartedWithPeers: Bool
    /// Whether it was taken in, while it gathers, by a group that is established by the word of whoever took it in.
    var hasJoinedEstablishedGroup = false
    /// Until when it gathers though the group that it joined is complete.
    var staysOpenUntil = Instant.zero
    /// Whether the disk knows of the group that it has joined. Until then a power cut takes it back, so it leads nobody there.
    var isStored = true
    /// When it closes at the latest.
    var latestCloseAt: Instant
    var announceAt: Instant
    /// When people were told last of somebody who asks.
    var lastLoggedAt: Instant?

    /// A node that has just started.
    /// - Parameters:
    ///   - identity: its X25519 key, made at first start.
    ///   - record: what an earlier run stored, or a fresh one, which the shell has stored.
    ///   - name: its name for people.
    ///   - isFixed: whether the key stands in its configuration.
    ///   - random: when to announce; not for secrets.
    ///   - nonces: makes a fresh nonce; from the system's random source outside of simulations.
    public init(
        identity: PairingIdentity, record: PairingRecord, name: String, isKeyConfigured: Bool = false,
        configuration: Configuration = .init(),
        random: SeededGenerator, makeNonce: @escaping @Sendable () -> PairingNonce, at now: Instant
    ) {
        self.identity = identity
        self.isKeyConfigured = isKeyConfigured
        self.record = record
        self.name = name
        self.configuration = configuration
        self.random = random
        candidates = PairingCandidates(capacity: configuration.maxCandidates)
        makeSecureNonce = makeNonce
        announcedNonce = makeNonce()
        announceAt = now
        latestCloseAt = now.advanced(by: configuration.maxWindow)
        restartedWithPeers = record.state == .open && record.hasMetOthers
        closesAt = record.state == .open ? now.advanced(by: configuration.window) : nil
    }

    /// The key that people compare.
    public var publicKey: PairingPublicKey { identity.publicKey }

    /// The others that were heard lately, sorted by key.
    public var recentCandidates: [Candidate] { candidates.distinct() }

    /// How many nodes of this group have been found, this one included: those that have proven it, or the members of the
    /// cluster where they are more, for of two that others have let in neither has proven anything to the other.
    public var groupSize: Int { 1 + max(verifiedPeers.count, memberCounts.present) }

    /// The others that ask to be let in, and do not come by themselves.
    public var awaitingAdmission: [Candidate] { candidates.distinct(where: needsAdmission) }

    /// When to call `deadlineReached`.
    public var nextDeadline: Instant {
        // Asked at every event of the node, so it makes no arrays.
        let never = Instant(nanoseconds: .max)
        var next = min(closesAt ?? never, requestExpiresAt ?? never)
        if isAnnouncing { next = min(next, announceAt) }
        for other in candidates.all { next = min(next, other.lastSeenAt.advanced(by: configuration.candidateTimeout)) }
        return next
    }

    /// Whether it shows itself: while it may be taken in, or takes others in.
    private var isAnnouncing: Bool { isStored && (record.state != .closed || requestExpiresAt != nil) }

    var isOpen: Bool { record.state == .open }

    /// Whether there are others whom it would leave behind.
    var hasPeers: Bool { memberCounts.ever > 0 || !verifiedPeers.isEmpty }

    /// Whether it goes to no open group, and open groups come to it.
    var isEstablished: Bool { record.isEstablished || restartedWithPeers }

    /// Whether its group goes before others with lower numbers.
    var hasPrecedence: Bool { isEstablished || hasJoinedEstablishedGroup }

    func needsAdmission(_ other: Candidate) -> Bool {
        let mergesAutomatically = isOpen && other.isOpen && !(isEstablished && other.isEstablished)
        return other.group != record.group && other.requestsAdmission && !mergesAutomatically
    }

    private var announcement: [UInt8] {
        let body = PairingMessage.Announcement(
            group: record.group, isOpen: isOpen, isEstablished: isEstablished, requestsAdmission: acceptsAdmission,
            name: name)
        return PairingMessage(sender: publicKey, nonce: announcedNonce, body: .announce(body)).encoded
    }

    // MARK: - What happens

    /// Time has come to, or passed, `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        var actions: [Action] = []
        candidates.removeExpired(after: configuration.candidateTimeout, at: now)
        admitted = admitted.filter { now < $0.value }
        if let due = requestExpiresAt, due <= now { endAdmissionRequest() }
        if let due = closesAt, due <= now { close(into: &actions) }
        if isAnnouncing, announceAt <= now {
            let interval = isOpen ? configuration.announceInterval : configuration.requestInterval
            announceAt = now.advanced(by: interval * Int.random(in: 750...1250, using: &random) / 1000)
            actions.append(.broadcast(announcement))
        }
        return actions
    }

    /// A datagram that begins as those of pairing do came from this address.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> [Action] {
        let message: PairingMessage
        do {
            message = try PairingMessage(decoding: datagram)
        } catch {
            return ignore(.malformed)
        }
        guard message.sender != publicKey else { return ignore(.ownEcho) }
        switch message.body {
        case .announce(let announcement): return handleAnnouncement(announcement, message, from: source, at: now)
        case .offer(let to, let nonce, let sealed):
            guard to == publicKey, nonce == announcedNonce else { return ignore(.notForUs) }
            return handleOffer(sealed, message, from: source, at: now)
        case .accept(let to, let nonce, let sealed):
            let index = candidates.all.firstIndex { $0.key == message.sender && $0.offerNonce == nonce }
            guard to == publicKey, let index else { return ignore(.notForUs) }
            return handleAcceptance(sealed, message, from: index, at: now)
        }
    }

    /// So many other members has the cluster had, and so many are present.
    public mutating func updateMemberCounts(total ever: Int, present: Int, at now: Instant) -> [Action] {
        guard (ever, present) != memberCounts else { return [] }
        let before = groupSize
        memberCounts = (ever, present)
        if groupSize > before { extendWindow(at: now) }
        var actions = recordPeersIfNeeded()
        // Who was alone and has let somebody in is a cluster.
        if record.state == .alone, hasPeers { close(into: &actions) }
        return actions
    }

    /// A run after this one has to know that there are others.
    mutating func recordPeersIfNeeded() -> [Action] {
        guard hasPeers, !record.isEstablished, !record.hasMetOthers else { return [] }
        record.hasMetOthers = true
        return [.store(record)]
    }

    /// A member says, sealed, that the group takes nobody in by itself any more.
    public mutating func handleGroupComplete(at now: Instant) -> [Action] {
        guard isOpen, !isReopened, staysOpenUntil <= now else { return [] }
        // There is at least that member, met or not.
        record.isEstablished = true
        var actions: [Action] = []
        close(into: &actions)
        return actions
    }

    /// The record is on the disk, as was asked for.
    public mutating func markRecordStored() { isStored = true }

    /// The key of the group is another from now on: it was rotated.
    public mutating func keyChanged(to key: ClusterKey) -> [Action] {
        guard key != record.key else { return [] }
        record.key = key
        return [.store(record)]
    }

    /// What the group has besides its newest key.
    mutating func updateKeyHistory(_ ring: KeyRing) {
        generation = ring.newest.generation
        droppedKeyHints = ring.dropped.map(\.hint)
    }

    // MARK: - How it stands

    /// Somebody came, or it has just opened.
    mutating func extendWindow(at now: Instant) {
        closesAt = isOpen ? min(now.advanced(by: configuration.window), latestCloseAt) : nil
    }

    mutating func close(into actions: inout [Action]) {
        closesAt = nil
        (isReopened, restartedWithPeers, hasJoinedEstablishedGroup) = (false, false, false)
        announcedNonce = makeSecureNonce()
        record.isEstablished = record.isEstablished || hasPeers
        record.state = record.isEstablished ? .closed : .alone
        // Whoever was there has not come back: it asks like one that has never met anybody.
        record.hasMetOthers = record.isEstablished
        actions += [.store(record), .log(.closed(isAlone: !record.isEstablished))]
        if record.state == .closed { actions.append(.sendComplete(to: nil)) }
    }

    /// It has been let in, or nobody has heard it, or a person has decided otherwise.
    mutating func endAdmissionRequest() {
        (requestExpiresAt, expectedFingerprint, expectedKey) = (nil, nil, nil)
        // What was announced is worth nothing any more to whoever recorded it.
        announcedNonce = makeSecureNonce()
    }

    mutating func ignore(_ reason: PairingIgnoreReason) -> [Action] {
        ignored[reason, default: 0] += 1
        return []
    }
}
