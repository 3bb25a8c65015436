public import Wire

/// The state machine by which nodes without a configured key agree on a cluster key.
///
/// Each node starts as an *open* group of one, with its own key. When two open groups meet, the higher group number
/// joins the lower, except that an *established* group (an existing cluster) wins over one that is not. A node of the
/// winning group offers its key, sealed for the recipient with X25519. So all nodes on a network converge on the lowest
/// group, in any start order. A few minutes after the last node joined, the group *closes*, on all nodes as soon as on
/// one. After that, an operator must admit new nodes.
///
/// A node that joins an open, established group brings its former group along, regardless of group numbers. But the
/// established flag is unauthenticated, and an attacker could announce a different such group to each node. So between
/// nodes that joined this way, the lower number wins again until they close.
///
/// Anyone on the network can join an open group, or draw its nodes into another; that is the price of zero
/// configuration. A persistent attacker can split nodes by flooding, or by offering two keys for one group. But single
/// offers cannot split nodes that have already found each other:
///
/// - Only cluster members, and nodes verified by a key agreement, count as found and keep the window open.
/// - A node with peers switches only to an open group, and stays open for a while so that its peers get the same offer.
/// - It does not switch shortly before its own group closes, except to follow one of its peers.
/// - Admission would separate it from its peers, so it accepts that only when alone, or from an operator-named node.
///
/// The exception to the last rule is a *provisional* group: one that hears another cluster during its first window, when
/// any host could draw it away anyway. Its nodes request admission like lone ones until the group is *confirmed* by use or
/// by an operator. Each needs its own approval, because any host may have joined the group.
public struct Pairing: Sendable {
    /// The persistent state.
    public internal(set) var record: PairingRecord
    /// When the group closes; nil unless it is open.
    public internal(set) var closesAt: Instant?
    /// How many datagrams had no effect, by reason.
    public internal(set) var ignored: [PairingIgnoreReason: UInt64] = [:]

    /// Whether this node has private pages. It announces only that, and not their paths.
    var hasPrivatePages = false
    /// What this node announces while its button's window is open.
    private(set) var buttonMark: ButtonMark?
    /// The generation of the group's key.
    var generation: UInt32 = 0
    /// The hints of the keys that the group has dropped. Offers of these keys are rejected.
    var droppedKeyHints: [UInt32] = []

    let configuration: Configuration
    let identity: PairingIdentity
    private let name: String
    private var random: SeededGenerator
    let makeSecureNonce: @Sendable () -> PairingNonce
    /// The nonce in this node's announcements, which offers must echo.
    var announcedNonce: PairingNonce
    /// Whether the key comes from the configuration, in which case the node accepts no offers.
    var isKeyConfigured: Bool
    var rateLimiter = KeyAgreementRateLimiter()
    var candidates: PairingCandidates
    /// The nodes that have proven by key agreement to be in this group.
    var verifiedPeers: Set<PairingPublicKey> = []
    /// The number of other cluster members: all known ones, and the present ones.
    var memberCounts = (total: 0, present: 0)
    /// The nodes that an operator has admitted, and when each approval expires.
    var admitted: [PairingPublicKey: Instant] = [:]
    /// When this node's operator-issued admission request expires; nil if there is none.
    var requestExpiresAt: Instant?
    /// The fingerprint of the only node whose admission offer is accepted during the request.
    var expectedFingerprint: String?
    /// The public key with that fingerprint, once seen. Cached, because fingerprinting every announcement is expensive.
    var expectedKey: PairingPublicKey?
    /// Whether an operator reopened the group, which then stays open even if other members are closed.
    var isReopened = false
    /// Whether the node restarted in an open group in which it had peers. It stays open, because they may be pairing in
    /// another group by now. It does not switch groups, because its own may have closed.
    var restartedWithPeers: Bool
    /// Whether the node joined, in the current window, a group whose offer claimed to be established.
    var hasJoinedEstablishedGroup = false
    /// Until when the node stays open after switching groups, even if the new group has closed.
    var staysOpenUntil = Instant.zero
    /// Whether the current group is on disk. Until then a power cut would undo the join, so the node makes no offers.
    var isStored = true
    /// The latest time at which the group closes.
    var latestCloseAt: Instant
    /// When to broadcast the next announcement.
    var announceAt: Instant
    /// Whether the group was confirmed in this run, so that it cannot become provisional again.
    var isConfirmed = false
    /// Whether another cluster was on the network at the last review.
    var hearsOtherCluster = false
    /// The earliest time for the next review of whether the group is provisional.
    var reviewAt = Instant.zero
    /// When an admission request was last logged.
    var lastLoggedAt: Instant?

    /// Creates the pairing state of a node that has just started.
    /// - Parameters:
    ///   - identity: The node's X25519 key, created at first start.
    ///   - record: The record of a previous run, or a fresh one that the daemon has already stored.
    ///   - name: The node's display name.
    ///   - isKeyConfigured: Whether the cluster key comes from the configuration.
    ///   - random: Jitter for announcements; not used for secrets.
    ///   - makeNonce: Returns a fresh nonce, from the system's random source except in simulations.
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

    /// This node's public key, whose fingerprint operators compare.
    public var publicKey: PairingPublicKey { identity.publicKey }

    /// The recently seen candidates, one per key, sorted by key.
    public var recentCandidates: [Candidate] { candidates.distinct() }

    /// The number of nodes found in this group, including this one. Uses the larger of the verified and the present
    /// peer counts, because two nodes admitted by a third have not verified each other.
    public var groupSize: Int { 1 + max(verifiedPeers.count, memberCounts.present) }

    /// The candidates that request admission and will not join automatically.
    public var awaitingAdmission: [Candidate] { candidates.distinct(where: needsAdmission) }

    /// Whether a candidate awaits admission at this address, which may be any of its addresses.
    func isAwaitingAdmission(at ip: IPAddress) -> Bool {
        candidates.all.contains { $0.address.ip == ip && needsAdmission($0) }
    }

    /// Whether this node is the one that asks to join: it is new, or an operator made the request. A node whose window
    /// has closed with no peers also accepts admission, but is a cluster of one, even if an operator reopens it.
    var isAskingToJoin: Bool {
        acceptsAdmission && ((isOpen && !isReopened) || requestExpiresAt != nil || record.isProvisional)
    }

    /// Whether this node has no cluster, and accepts admission from any node.
    var isNewNode: Bool { acceptsAdmission && requestExpiresAt == nil && !hasPeers }

    /// When to call `deadlineReached`.
    public var nextDeadline: Instant {
        // Read on every node event, so avoid allocating arrays.
        let never = Instant(nanoseconds: .max)
        var next = min(closesAt ?? never, requestExpiresAt ?? never)
        if isAnnouncing { next = min(next, announceAt) }
        for other in candidates.all { next = min(next, other.lastSeenAt.advanced(by: configuration.candidateTimeout)) }
        return next
    }

    /// Whether the node sends announcements, which it does while it can join a group or let others join automatically.
    private var isAnnouncing: Bool { isStored && (record.state != .closed || acceptsAdmission) }

    var isOpen: Bool { record.state == .open }

    /// Whether this node has peers that it would leave behind by switching groups.
    var hasPeers: Bool { memberCounts.total > 0 || !verifiedPeers.isEmpty }

    /// Whether the group counts as an existing cluster: it joins no open group, and open groups join it.
    var isEstablished: Bool { record.isEstablished || restartedWithPeers }

    /// Whether this group wins even over groups with lower numbers.
    var hasPrecedence: Bool { isEstablished || hasJoinedEstablishedGroup }

    /// Whether a candidate from another group asks to join, and can do so only if an operator admits it.
    func needsAdmission(_ other: Candidate) -> Bool {
        let mergesAutomatically = isOpen && other.isOpen && !(isEstablished && other.isEstablished)
        return other.group != record.group && other.requestsAdmission && !mergesAutomatically
    }

    var announcement: [UInt8] {
        var body = PairingMessage.Announcement(
            group: record.group, isOpen: isOpen, isEstablished: isEstablished, requestsAdmission: acceptsAdmission,
            name: name)
        body.hasPrivatePages = hasPrivatePages && acceptsAdmission
        let datagram = PairingMessage(sender: publicKey, nonce: announcedNonce, body: .announce(body)).encoded
        return buttonMark?.added(to: datagram) ?? datagram
    }

    // MARK: - Events

    /// Runs the timers that are due. Call it at or after `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        var actions: [Action] = []
        candidates.removeExpired(after: configuration.candidateTimeout, at: now)
        admitted = admitted.filter { now < $0.value }
        if let due = requestExpiresAt, due <= now { endAdmissionRequest() }
        if let due = closesAt, due <= now { close(into: &actions) }
        if isAnnouncing, announceAt <= now {
            let interval = isOpen || buttonMark != nil ? configuration.announceInterval : configuration.requestInterval
            announceAt = now.advanced(by: interval * Int.random(in: 750...1250, using: &random) / 1000)
            actions.append(.broadcast(announcement))
        }
        return actions
    }

    /// Handles a datagram with the pairing prefix.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> [Action] {
        let message: PairingMessage
        do {
            message = try PairingMessage(decoding: datagram)
        } catch {
            return ignore(.malformed)
        }
        guard message.sender != publicKey else { return ignore(.ownEcho) }
        switch message.body {
        case .announce(let announcement):
            var candidate = Candidate(key: message.sender, announcement, message.nonce, source, at: now)
            candidate.buttonMark = ButtonMark(inAnnouncement: datagram)
            return handleAnnouncement(of: candidate, at: now)
        case .offer(let to, let nonce, let sealed):
            guard to == publicKey, nonce == announcedNonce else { return ignore(.notForUs) }
            return handleOffer(sealed, message, from: source, at: now)
        case .accept(let to, let nonce, let sealed):
            let index = candidates.all.firstIndex { $0.key == message.sender && $0.offerNonce == nonce }
            guard to == publicKey, let index else { return ignore(.notForUs) }
            return handleAcceptance(sealed, message, fromCandidateAt: index, at: now)
        }
    }

    /// Updates the number of other cluster members: all known ones, and the present ones.
    public mutating func updateMemberCounts(total: Int, present: Int, at now: Instant) -> [Action] {
        guard (total, present) != memberCounts else { return [] }
        let before = groupSize
        memberCounts = (total, present)
        if groupSize > before { extendWindow(at: now) }
        var actions = recordPeersIfNeeded()
        // A lone node that has admitted another is now a cluster.
        if record.state == .alone, hasPeers { close(into: &actions) }
        return actions
    }

    /// Stores, once, that this node has peers, so that it knows after a restart.
    mutating func recordPeersIfNeeded() -> [Action] {
        guard hasPeers, !record.isEstablished, !record.hasMetOthers else { return [] }
        record.hasMetOthers = true
        return [.store(record)]
    }

    /// Handles a member's sealed message that the group has closed.
    public mutating func handleGroupComplete(at now: Instant) -> [Action] {
        guard isOpen, !isReopened, staysOpenUntil <= now else { return [] }
        // The sender is a member, even if it has not been counted yet.
        record.isEstablished = true
        var actions: [Action] = []
        close(into: &actions)
        return actions
    }

    /// Reports that the record has been written to disk.
    public mutating func markRecordStored() { isStored = true }

    /// Updates the group's key after a rotation.
    public mutating func keyChanged(to key: ClusterKey) -> [Action] {
        guard key != record.key else { return [] }
        record.key = key
        return [.store(record)]
    }

    /// Copies the newest generation and the dropped keys from the key ring.
    mutating func updateKeyHistory(_ ring: KeyRing) {
        generation = ring.newest.generation
        droppedKeyHints = ring.dropped.map(\.hint)
    }

    // MARK: - State changes

    /// Sets or removes the mark in this node's announcements, and announces a change at once.
    mutating func setButtonMark(_ mark: ButtonMark?, at now: Instant) {
        if mark != buttonMark { (buttonMark, announceAt) = (mark, now) }
    }

    /// Restarts the pairing window, after a node has joined or the group has opened.
    mutating func extendWindow(at now: Instant) {
        closesAt = isOpen ? min(now.advanced(by: configuration.window), latestCloseAt) : nil
    }

    /// Closes the pairing window. The state becomes `closed` if the node has found peers, and otherwise `alone`.
    mutating func close(into actions: inout [Action]) {
        closesAt = nil
        (isReopened, restartedWithPeers, hasJoinedEstablishedGroup) = (false, false, false)
        announcedNonce = makeSecureNonce()
        record.isEstablished = record.isEstablished || hasPeers
        record.state = record.isEstablished ? .closed : .alone
        // If the former peers have not returned, request admission like a node that never had any.
        record.hasMetOthers = record.isEstablished
        if record.state == .alone { record.isProvisional = false }
        actions += [.store(record), .log(.closed(isAlone: !record.isEstablished))]
        if record.state == .closed { actions.append(.sendComplete(to: nil)) }
    }

    /// Ends the admission request, after success, a timeout or an operator's override.
    mutating func endAdmissionRequest() {
        (requestExpiresAt, expectedFingerprint, expectedKey) = (nil, nil, nil)
        // A new nonce makes recorded announcements useless for replay.
        announcedNonce = makeSecureNonce()
    }

    /// Counts a datagram that had no effect, and returns no actions.
    mutating func ignore(_ reason: PairingIgnoreReason) -> [Action] {
        ignored[reason, default: 0] += 1
        return []
    }
}
