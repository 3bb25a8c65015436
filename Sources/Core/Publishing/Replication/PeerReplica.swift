internal import ClusterState
internal import Releases
public import Wire

/// A cluster member that is present and takes part in site replication, as membership reports it.
public struct SiteMember: Hashable, Sendable {
    /// The node and its current run.
    public let session: Session
    /// Whether the member responds. A suspect member is not waited for.
    public var isAlive: Bool
    /// Whether the member's version accepts a collector's agreement in place of each peer's summary.
    public var readsAgreements: Bool

    /// Creates a member.
    public init(_ session: Session, isAlive: Bool, readsAgreements: Bool = true) {
        (self.session, self.isAlive, self.readsAgreements) = (session, isAlive, readsAgreements)
    }
}

/// This node's view of a peer's replica: its last status, acknowledgements and retransmission timers.
struct PeerReplica: Hashable, Sendable {
    var member: SiteMember
    /// When the peer's session was first seen.
    let firstSeen: Instant
    /// The peer's latest status; nil until the first one arrives.
    var status: ReplicaStatus?
    /// The sequence number of the latest status received from the peer.
    var receivedSequence: UInt32 = 0
    /// The highest sequence number of this node's status that the peer has acknowledged.
    var ackedSequence: UInt32 = 0
    /// When to send or retransmit this node's status; nil if nothing is pending.
    var statusDueAt: Instant?
    var statusBackoff = Backoff(from: .milliseconds(60), to: .seconds(20))
    /// When the peer last made progress with a release.
    var lastProgressAt: Instant
    /// The fewest missing bytes that the peer has reported for its target.
    private var minMissingBytes = UInt64.max

    init(_ member: SiteMember, at now: Instant) {
        (self.member, firstSeen, lastProgressAt, statusDueAt) = (member, now, now, now)
    }

    /// Makes this node's status due at once and resets the backoff.
    mutating func scheduleStatus(at now: Instant) {
        statusDueAt = now
        statusBackoff.reset()
    }

    /// Stores a status received from the peer and tracks its progress.
    mutating func updateStatus(_ new: ReplicaStatus, at now: Instant) {
        let before = status
        status = new
        if before?.target != new.target || before?.served != new.served {
            (lastProgressAt, minMissingBytes) = (now, .max)
        }
        // Only a new minimum counts, so a fetch that keeps restarting is not progress.
        if case .missing(let bytes) = new.progress, bytes < minMissingBytes {
            (lastProgressAt, minMissingBytes) = (now, bytes)
        }
        if new.progress == .ready, before?.progress != .ready { lastProgressAt = now }
    }
}

extension SiteReplication {
    /// Updates the other members that are present, and the leader.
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
        replica.setPeers(members.map { ($0.session, $0.isAlive) })
        relay.setPeers(members)
        return reconcile(at: now)
    }

    /// Sends a peer this node's status, and its records if they differ, because earlier messages were held back.
    public mutating func resend(to node: NodeID, at now: Instant) -> [Action] {
        peers[node]?.scheduleStatus(at: now)
        replica.resetBackoff(for: node)
        return reconcile(at: now)
    }

    /// Handles a peer's message, given without its kind byte. A malformed message changes nothing.
    public mutating func receive(
        _ payload: ArraySlice<UInt8>, from sender: Session, at now: Instant
    ) throws(DecodeError) -> [Action] {
        guard let message = try SiteMessage(decoding: payload) else { return [] }
        // A sender that membership doesn't know yet will retransmit.
        guard var peer = peers[sender.node], peer.member.session == sender else { return [] }
        switch message {
        case .status(let status, let sequence, let ack, let wantsAck):
            peer.ackedSequence = max(peer.ackedSequence, ack)
            if sequence > peer.receivedSequence {
                peer.receivedSequence = sequence
                peer.updateStatus(status, at: now)
            }
            // An agreement may have replaced the summary of a status that is now repeated.
            if sequence == peer.receivedSequence { replica.receive(status.records, from: sender.node) }
            if wantsAck { peer.statusDueAt = now }
            peers[sender.node] = peer
        case .records(let batch):
            guard replica.isCompatible(with: batch.lineage) else { return [] }
            let before = refreshedListedIDs()
            guard replica.receive(batch) else { break }
            pruneReleases()
            return deleteUnlisted(since: before) + reconcile(at: now)
        }
        return reconcile(at: now)
    }

    /// The peers that have sent a status and whose records stem from the same cluster, sorted by node ID.
    var compatiblePeers: [(node: NodeID, isAlive: Bool, status: ReplicaStatus)] {
        // This runs several times for each message. Sorting only the keys avoids moving the large values.
        peers.keys.sorted().compactMap { node in
            guard let peer = peers[node], let status = peer.status, replica.isCompatible(with: status.records.lineage)
            else { return nil }
            return (node, peer.member.isAlive, status)
        }
    }

    // MARK: - This node's status

    /// The status that this node reports to its peers.
    var localStatus: ReplicaStatus {
        let progress: ReplicaStatus.Progress =
            switch targetState {
            case .fetching(let missing): .missing(missing ?? .max)
            case .persisting: stateWrites.retryAt == nil ? .missing(0) : .stuck(.diskFailure)
            case .ready: .ready
            case .stuck(let problem, _): .stuck(problem)
            }
        return ReplicaStatus(
            records: recordSummary, served: served, target: target, progress: progress,
            localSite: served == nil ? localSite : nil,
            storedPrefixes: ReplicaStatus.prefixes(
                of: releaseList.releases.map(\.edition.release).filter { storedReleases.contains($0) }),
            noSpacePrefixes: Array(
                ReplicaStatus.prefixes(of: prefetch.failures.filter { $0.value.problem == .noSpace }.map(\.key))
                    .prefix(ReplicaStatus.maxPrefixes)),
            hostedPrefixes: Array(
                ReplicaStatus.prefixes(
                    of: lists.hosted.lists.flatMap(\.releases).map(\.edition.release).filter {
                        storedReleases.contains($0)
                    }
                ).prefix(ReplicaStatus.maxHostedPrefixes)),
            hostedProblem: hostedProblem, agreement: ownAgreement)
    }

    /// The agreement in this node's status. The collector sets it once all live peers have its summary.
    private var ownAgreement: UInt64? {
        guard relay.collector == node else { return relay.lacksAgreement ? SummaryRelay.noAgreement : nil }
        let summary = recordSummary
        let isShared = peers.allSatisfy { !$1.member.isAlive || replica.summary(of: $0) == summary }
        return isShared ? relay.membersHash : nil
    }

    /// Takes the peers' summaries from the collector's agreement, or falls back to asking each peer.
    mutating func applyAgreement(at now: Instant) {
        let status = relay.collector.flatMap { peers[$0]?.status }
        let agreed = status.flatMap {
            $0.agreement == relay.membersHash && $0.records == recordSummary ? $0.records : nil
        }
        if relay.update(hasAgreement: agreed != nil, at: now) {
            statusSequence += 1
            for node in peers.keys { peers[node]?.scheduleStatus(at: now) }
        }
        for (node, peer) in peers where relay.covers(peer) && peer.status != nil {
            // Until there is an agreement, the peer's summary is outdated, and no reason to send all records.
            if let agreed { replica.receive(agreed, from: node) } else { replica.resetBackoff(for: node) }
        }
    }

    /// Sends this node's status when it changes, and retransmits it until it is acknowledged.
    mutating func sendStatus(at now: Instant, into actions: inout [Action]) {
        let current = localStatus
        if current != sentStatus || statusSequence == 0 {
            let isRelayed = current.withoutDigests == sentStatus.withoutDigests
            sentStatus = current
            statusSequence += 1
            for (node, peer) in peers where !isRelayed || !relay.covers(peer) {
                peers[node]?.scheduleStatus(at: now)
            }
        }
        let dueNodes = peers.compactMap { node, peer in peer.statusDueAt.flatMap { $0 <= now ? node : nil } }
        for node in dueNodes.sorted() {
            guard let peer = peers[node], let delay = peers[node]?.statusBackoff.next() else { continue }
            let isAcked = peer.ackedSequence >= statusSequence
            let message = SiteMessage.status(
                current, sequence: statusSequence, ack: peer.receivedSequence, wantsAck: !isAcked)
            actions.append(.send(message.encoded, to: node))
            peers[node]?.statusDueAt = isAcked ? nil : now.advanced(by: delay)
        }
    }
}
