internal import Releases
public import Wire

/// A member that is present and shares its site, as the cluster's members tell of it.
public struct SiteMember: Hashable, Sendable {
    /// Which run of which node.
    public let session: Session
    /// Whether it answers; one that may be dying is not waited for.
    public var isAlive: Bool

    /// A member.
    public init(_ session: Session, isAlive: Bool) { (self.session, self.isAlive) = (session, isAlive) }
}

/// What is known of another member, and what it knows.
struct PeerReplica: Hashable, Sendable {
    var member: SiteMember
    /// Since when it has been there.
    let firstSeen: Instant
    /// What it has said last; nil before its first word.
    var status: ReplicaStatus?
    /// The number of its last word.
    var receivedSequence: UInt32 = 0
    /// The last word of this node that it has heard.
    var ackedSequence: UInt32 = 0
    /// When to say it again.
    var statusDueAt: Instant?
    var statusBackoff = Self.minBackoff
    /// When to send it this node's records, because its own are others.
    var syncDueAt: Instant?
    var syncBackoff = Self.minBackoff
    /// When it last came further with a release than it ever was.
    var lastProgressAt: Instant
    /// The least that it lacked of its goal.
    private var minMissingBytes = UInt64.max
    /// Since when its records have come from nowhere that is known here.
    var incompatibleSince: Instant?

    static let minBackoff = Duration.milliseconds(60)
    static let maxBackoff = Duration.seconds(20)

    init(_ member: SiteMember, at now: Instant) {
        (self.member, firstSeen, lastProgressAt, statusDueAt) = (member, now, now, now)
    }

    /// There is something that it does not know.
    mutating func scheduleStatus(at now: Instant) { (statusDueAt, statusBackoff) = (now, Self.minBackoff) }

    /// It has the same records as this node.
    mutating func cancelSync() { (syncDueAt, syncBackoff) = (nil, Self.minBackoff) }

    /// It has said how it stands with it.
    mutating func updateStatus(_ new: ReplicaStatus, at now: Instant) {
        let before = status
        status = new
        if before?.target != new.target || before?.served != new.served {
            (lastProgressAt, minMissingBytes) = (now, .max)
        }
        // One that tries again and again comes no further.
        if case .missing(let bytes) = new.progress, bytes < minMissingBytes {
            (lastProgressAt, minMissingBytes) = (now, bytes)
        }
        if new.progress == .ready, before?.progress != .ready { lastProgressAt = now }
    }
}

extension SiteReplication {
    /// Who is present besides this node, and who has the floating address.
    public mutating func update(members: [SiteMember], leader: NodeID?, at now: Instant) -> [Action] {
        var next: [NodeID: PeerReplica] = [:]
        for member in members {
            if var known = peers[member.session.node], known.member.session == member.session {
                known.member = member
                next[member.session.node] = known
            } else {
                next[member.session.node] = PeerReplica(member, at: now)
            }
        }
        guard next != peers || leader != self.leader else { return [] }
        (peers, self.leader) = (next, leader)
        return reconcile(at: now)
    }

    /// A member's message, without its kind. Bytes that make no sense change nothing.
    public mutating func receive(
        _ payload: ArraySlice<UInt8>, from sender: Session, at now: Instant
    ) throws(DecodeError) -> [Action] {
        guard let message = try SiteMessage(decoding: payload) else { return [] }
        // One that membership does not know yet says it again.
        guard var peer = peers[sender.node], peer.member.session == sender else { return [] }
        switch message {
        case .status(let status, let sequence, let ack, let wantsAck):
            peer.ackedSequence = max(peer.ackedSequence, ack)
            if sequence > peer.receivedSequence {
                peer.receivedSequence = sequence
                peer.updateStatus(status, at: now)
            }
            if wantsAck { peer.statusDueAt = now }
            peers[sender.node] = peer
        case .records(let records, let lineage):
            guard self.lineage.relation(to: lineage) == .compatible else { return [] }
            self.lineage.adopt(lineage)
            let before = listedIDs
            let didChange = records.reduce(false) { didChange, record in self.records.merge(record) || didChange }
            guard didChange else { break }
            self.records.pruneReleases()
            return deleteUnlisted(before) + reconcile(at: now)
        }
        return reconcile(at: now)
    }

    /// Those who share this cluster's numbers, with what they have said.
    var compatiblePeers: [(node: NodeID, peer: PeerReplica, standing: ReplicaStatus)] {
        peers.compactMap { node, peer in
            guard let status = peer.status, lineage.relation(to: status.lineage) == .compatible else { return nil }
            return (node, peer, status)
        }.sorted { $0.node < $1.node }
    }

    // MARK: - What this node says

    var localStatus: ReplicaStatus {
        let progress: ReplicaStatus.Progress =
            switch targetState {
            case .fetching(let missing): .missing(missing ?? .max)
            case .persisting: .missing(0)
            case .ready: .ready
            case .stuck(let problem, _): .stuck(problem)
            }
        return ReplicaStatus(
            lineage: lineage, recordsDigest: records.digest, served: served, target: target, progress: progress,
            localSite: served == nil ? localSite : nil,
            storedPrefixes: ReplicaStatus.prefixes(
                of: releaseList.releases.map(\.edition.release).filter { storedReleases.contains($0) }),
            noSpacePrefixes: Array(
                ReplicaStatus.prefixes(of: prefetch.failures.filter { $0.value.problem == .noSpace }.map(\.key))
                    .prefix(ReplicaStatus.maxPrefixes)),
            hostedPrefixes: Array(
                ReplicaStatus.prefixes(
                    of: hosted.sites.lists.flatMap(\.releases).map(\.edition.release).filter {
                        storedReleases.contains($0)
                    }
                ).prefix(ReplicaStatus.maxHostedPrefixes)), tombstoneHorizon: tombstones.list.horizon)
    }

    /// Says what is new to everybody, and again to those who have not heard it.
    mutating func sendStatus(at now: Instant, into actions: inout [Action]) {
        let current = localStatus
        if current != sentStatus || statusSequence == 0 {
            sentStatus = current
            statusSequence += 1
            for node in peers.keys { peers[node]?.scheduleStatus(at: now) }
        }
        for (node, peer) in peers.sorted(by: { $0.key < $1.key }) {
            guard let due = peer.statusDueAt, due <= now else { continue }
            let isAcked = peer.ackedSequence >= statusSequence
            let message = SiteMessage.status(
                current, sequence: statusSequence, ack: peer.receivedSequence, wantsAck: !isAcked)
            actions.append(.send(message.encoded, to: node))
            peers[node]?.statusDueAt = isAcked ? nil : now.advanced(by: peer.statusBackoff)
            peers[node]?.statusBackoff = min(peer.statusBackoff + peer.statusBackoff, PeerReplica.maxBackoff)
        }
    }
}
