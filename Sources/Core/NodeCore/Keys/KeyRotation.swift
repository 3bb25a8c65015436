internal import Membership
internal import Wire

/// Tracks this node's key ring, selects the sealing keys, and decides which members need a copy of the ring.
///
/// Every member gossips which keys it has stored. Each node seals group traffic with the newest key that all present
/// members have, and unicast traffic with the newest key that the recipient has. There is no coordinated switchover, so
/// no member can miss one. To *seal* is to encrypt and authenticate.
struct KeyRotation: Sendable {
    /// Another member's session and keys.
    struct Peer: Hashable, Sendable {
        let session: Session
        /// Nil if the member's version cannot receive keys.
        let keys: MemberKeyState?
    }

    /// The ring in effect, which is already on disk.
    private(set) var ring: KeyRing
    /// The ring being written to disk. It takes effect once stored.
    private(set) var pending: KeyRing?
    /// Recently dropped keys that are still accepted: datagrams sealed with them may be in flight, and a node that has
    /// just joined may have no other key.
    private(set) var retiringKeys: [ClusterKey] = []
    private(set) var retiringUntil: Instant?
    /// The key that seals traffic to the whole group.
    private(set) var groupKey: ClusterKey
    /// Whether all present members have the newest key and seal with it.
    private(set) var isConverged = true
    /// The addresses of present members that need the ring.
    private(set) var outdatedPeers: [SocketAddress] = []
    /// When to send the ring to `outdatedPeers`.
    private(set) var sendAt: Instant?
    private var backoff = Backoff(from: .milliseconds(500), to: .seconds(8))
    private var peers: [SocketAddress: Peer] = [:]
    /// Counts multicasts, to cycle through the older keys.
    private var multicastCount = 0
    /// Senders of an incomplete ring, which are sent the merged ring once it takes effect.
    private var replyTo: [SocketAddress] = []

    /// How long dropped keys are still accepted: many round trips, and much longer than a new node needs to get the new
    /// key.
    static let retirementGracePeriod = Duration.seconds(10)
    /// Staggers distribution: the first node with the key sends it at once, and the others follow in turn in case it
    /// fails.
    private static let staggerDelay = Duration.milliseconds(100)

    init(_ ring: KeyRing) {
        self.ring = ring
        groupKey = ring.newest.key
    }

    /// The keys for the `SealedLink`.
    var sealingKeys: SealingKeys { ring.sealingKeys(retiring: retiringKeys) }

    /// The key summary that this node gossips.
    var summary: MemberKeyState { ring.summary(sealsWithNewest: groupKey == ring.newest.key) }

    var nextDeadline: Instant? { [sendAt, retiringUntil].compactMap { $0 }.min() }

    // MARK: - Key selection

    /// Returns the keys to seal a unicast datagram with, one copy per key.
    ///
    /// A known recipient gets the newest key it is known to have, or else `fallbackKey`. An unknown recipient, which is
    /// contacted only rarely, gets `broadcastKeys`.
    func keys(for address: SocketAddress, lastSeen: SealedLink.ObservedKey?) -> [ClusterKey] {
        guard ring.entries.count + retiringKeys.count > 1 else { return [ring.newest.key] }
        let peer = peers[address]
        guard peer != nil || lastSeen != nil else { return broadcastKeys }
        // If the sender at this address has restarted or is another node, the gossiped key hints are out of date.
        let isNewerSession = lastSeen.map { $0.session.isLater(than: peer?.session) } ?? false
        var hints: [UInt32] = []
        if let keys = peer?.keys, !isNewerSession { hints += [keys.newestHint, keys.oldestHint] }
        if let lastSeen, isNewerSession || lastSeen.session == peer?.session { hints.append(lastSeen.key.hint) }
        if let key = sealingKeys.keys.first(where: { hints.contains($0.hint) }) { return [key] }
        return [fallbackKey]
    }

    /// The keys to seal a discovery broadcast with. After a rotation these are all keys in the ring, so that a node
    /// that missed the rotation can read it. Before the first rotation, only the newest configured key is used.
    var broadcastKeys: [ClusterKey] { ring.isRotated ? ring.entries.map(\.key) : [ring.newest.key] }

    /// Returns the key for the next multicast, alternating between the group key and the others for returning nodes.
    mutating func nextMulticastKey() -> ClusterKey {
        let others = broadcastKeys.filter { $0 != groupKey }
        guard !others.isEmpty else { return groupKey }
        multicastCount += 1
        return multicastCount.isMultiple(of: 2) ? others[multicastCount / 2 % others.count] : groupKey
    }

    /// The key assumed for a member that gossips no key summary: the configured key, or else the oldest.
    private var fallbackKey: ClusterKey {
        (ring.entries.first { $0.generation == 0 } ?? ring.entries[ring.entries.count - 1]).key
    }

    // MARK: - Distribution

    /// Recomputes the group key and the peers that need the ring, after the members or the ring have changed.
    mutating func update(_ members: [Member], localNode: NodeID, at now: Instant) {
        let others = members.filter { $0.id != localNode }
        peers = [:]
        // A present member overrides an earlier owner of the same address.
        for member in others.filter({ !$0.state.isPresent }) + others.filter(\.state.isPresent) {
            if let address = member.address { peers[address] = Peer(session: member.session, keys: member.info.keys) }
        }
        let present = others.filter(\.state.isPresent)
        groupKey = ring.entries.first { entry in present.allSatisfy { hasKey($0, entry.key) } }?.key ?? ring.newest.key
        isConverged =
            groupKey == ring.newest.key
            && present.allSatisfy {
                $0.info.keys.map { $0.newestHint == ring.newest.key.hint && $0.sealsWithNewest } ?? false
            }
        let outdated = present.filter { $0.info.keys.map(ring.isAhead) == true }.compactMap(\.address)
        guard outdated != outdatedPeers else { return }
        outdatedPeers = outdated
        backoff.reset()
        let rank = present.count { $0.id < localNode && $0.info.keys?.newestHint == ring.newest.key.hint }
        sendAt = outdated.isEmpty ? nil : now.advanced(by: Self.staggerDelay * min(rank, 10))
    }

    /// Whether a member is known to have the key. Gossip names only its newest and its oldest one.
    private func hasKey(_ member: Member, _ key: ClusterKey) -> Bool {
        guard let keys = member.info.keys else { return key == fallbackKey }
        return keys.newestHint == key.hint || keys.oldestHint == key.hint
    }

    /// Returns the peers to send the ring to now, and schedules the next attempt with backoff.
    mutating func takeDueRecipients(at now: Instant) -> [SocketAddress] {
        guard let due = sendAt, due <= now else { return [] }
        let delay = backoff.next()
        sendAt = outdatedPeers.isEmpty ? nil : now.advanced(by: delay)
        return outdatedPeers
    }

    /// Discards the retiring keys if their grace period is over, and returns whether it did.
    mutating func expireRetiringKeys(at now: Instant) -> Bool {
        guard let end = retiringUntil, end <= now else { return false }
        retiringKeys = []
        retiringUntil = nil
        return true
    }

    // MARK: - Ring changes

    /// Makes `next` the pending ring and returns it for storing; nil if nothing changes.
    mutating func stage(_ next: KeyRing) -> KeyRing? {
        guard next != pending ?? ring else { return nil }
        pending = next
        return next
    }

    /// Merges a member's ring. Returns the ring to store, or nil if nothing changes.
    mutating func receive(_ other: KeyRing, from source: SocketAddress) -> KeyRing? {
        let merged = (pending ?? ring).merged(with: other)
        if merged.hasUpdates(for: other), !replyTo.contains(source), replyTo.count < 64 { replyTo.append(source) }
        return stage(merged)
    }

    /// Puts the pending ring into effect now that it is on disk. Returns false if `stored` is not the pending ring.
    mutating func commit(_ stored: KeyRing, at now: Instant) -> Bool {
        guard stored == pending else { return false }
        let removed = ring.entries.map(\.key).filter { key in !stored.entries.contains { $0.key == key } }
        // A node that was moved to another cluster stops accepting its old keys at once.
        let isSameCluster = stored.entries.contains { entry in ring.entries.contains { $0.key == entry.key } }
        retiringKeys =
            isSameCluster ? (retiringKeys + removed).filter { key in !stored.entries.contains { $0.key == key } } : []
        retiringUntil = retiringKeys.isEmpty ? nil : now.advanced(by: Self.retirementGracePeriod)
        ring = stored
        pending = nil
        return true
    }

    /// Discards a pending ring that could not be stored. Its sender will send it again.
    mutating func discardPending(_ ring: KeyRing) { if ring == pending { pending = nil } }

    /// Removes and returns the senders that are owed the merged ring. Empty while a write is pending.
    mutating func takeReplyRecipients() -> [SocketAddress] {
        guard pending == nil else { return [] }
        defer { replyTo = [] }
        return replyTo
    }
}

extension Session {
    /// Whether this is a later session than `other`, or belongs to a different node.
    fileprivate func isLater(than other: Session?) -> Bool {
        guard let other, other.node == node else { return true }
        return bootCounter > other.bootCounter
    }
}
