public import Wire

/// One node's replica of the cluster's settings, and the state machine that keeps it equal to those of its peers.
///
/// Nodes announce the digest of their state. A node that sees an unknown digest downloads that state and merges it. The
/// daemon then saves the result and puts it in force, and only then is it announced. Call ``reconcile(at:)`` after every
/// event, and execute its actions.
public struct SettingsReplica: Sendable {
    /// Work for the owner of the replica.
    public enum Action: Sendable {
        /// Send this payload to a peer.
        case send([UInt8], to: NodeID)
        /// The peer now has this node's settings, so the site messages that were held back may be sent again.
        case resumeSiteMessages(to: NodeID)
        /// A request for the daemon.
        case daemon(SettingsTask)
    }

    /// Why a node must neither answer visitors nor lead.
    public enum Hold: Hashable, Sendable {
        /// The node has just started or joined, and is exchanging settings with its peers.
        case syncing
        /// A peer has later settings, which this node can't get or can't store.
        case behind
        /// A node of an older version has, or had, private pages that the cluster's settings lack.
        case lacksProtection
        /// The stored settings are damaged.
        case damaged
    }

    /// How long a node may lack a peer's settings before it stops serving, and how long a starting node waits for them.
    static let gracePeriod = Duration.seconds(2)

    /// Why this node must not serve; nil if it may.
    public internal(set) var hold: Hold?
    /// When to call ``reconcile(at:)`` again; nil while there is nothing to wait for.
    public internal(set) var nextDeadline: Instant?
    /// The hash of the private pages in force, as nodes of older versions gossip it; nil if there are none.
    public var protectionHash: UInt32?
    /// Whether the node has served since it started or was admitted. Such a node gets a grace period before it is behind.
    public var hasServed = false
    /// Whether the node serves a published release. The offer of such a node wins over that of a new one.
    public var hasPublishedRelease = false
    /// The node's latest release. Damaged settings are replaced only by those of a peer that has it, or a later one.
    public var release = ReleaseMark()
    /// The node's releases, in which a path stays closed when its protection is removed.
    public var inventory = ClosedPages.Inventory()
    /// Stamps this node's changes.
    public var clock: HybridClock

    var session: Session
    let name: String
    let startedAt: Instant
    /// Proposals wait until then, unless a peer is found earlier.
    let discoveryEndsAt: Instant
    var journal: SettingsJournal
    /// The present peers that have cluster settings, sorted by node ID.
    var peers: [SettingsPeer] = []
    /// The hashes of the private pages of the present peers of older versions.
    var legacyHashes: [NodeID: UInt32] = [:]
    var downloads = BlobDownloads()
    var coordinator = ChangeCoordinator()
    var trials = ChangeTrials()
    /// The first generation that has this node's latest automatic undo.
    var undoGeneration: UInt64 = 0
    var restarts = RestartQueue()
    /// The seniority of this node's offer. It is fixed when the first peer appears.
    var seniority: UInt64?
    var statusCounter: UInt32 = 0
    var random: SeededGenerator
    var actions: [Action] = []

    /// Restores a node's replica.
    /// - Parameters:
    ///   - keyFingerprints: The fingerprints of the cluster's current and former keys, newest first.
    ///   - discoveryEndsAt: When the node will have found its peers, if it has any.
    public init(
        _ session: Session, name: String, store: SettingsStore, keyFingerprints: [UInt64], discoveryEndsAt: Instant,
        at now: Instant
    ) {
        (self.session, self.name, startedAt, self.discoveryEndsAt) = (session, name, now, discoveryEndsAt)
        random = SeededGenerator(seed: session.salt ^ session.node.low)
        clock = HybridClock(session.node, name: name)
        var restored = store
        if store.keyFingerprint != 0, !keyFingerprints.contains(store.keyFingerprint) {
            restored.leaveCluster(as: .newKey, bringsPeers: false)
        }
        restored.keyFingerprint = keyFingerprints.first ?? 0
        journal = SettingsJournal(restored, needsWrite: restored != store && store != SettingsStore())
        if let proposal = restored.startupProposal {
            coordinator.enqueue(.init(id: SettingsTask.startupProposalID, proposal: proposal, isStartup: true))
        }
        nextDeadline = now
    }

    /// The store that is in force.
    public var store: SettingsStore { journal.committed.store }

    /// The live peers whose settings have differed from this node's for longer than a change takes.
    public var laggingPeers: [NodeID] { peers.filter { $0.member.isAlive && $0.isLagging }.map(\.id) }

    // MARK: - Events from the node

    /// Replaces the other members that are present.
    public mutating func setMembers(_ members: [SettingsMember], at now: Instant) {
        for peer in peers where !members.contains(where: { $0.session == peer.member.session }) {
            restarts.peerLeft(peer, at: now)
        }
        peers = members.filter { $0.legacyProtectionHash == nil }.map { member in
            var peer = peers.first { $0.member.session == member.session } ?? SettingsPeer(member, at: now)
            peer.member = member
            return peer
        }.sorted { $0.id < $1.id }
        let previous = legacyHashes
        legacyHashes = members.reduce(into: [:]) { $0[$1.session.node] = $1.legacyProtectionHash }
        // A person has changed the private pages on the older node itself, so its former ones no longer count.
        let replaced = Set(previous.filter { legacyHashes[$0.key] ?? $0.value != $0.value }.values)
            .subtracting(legacyHashes.values)
        journal.update { $0.shared.acceptedProtection.formUnion(replaced.intersection($0.shared.requiredProtection)) }
    }

    /// Handles a peer's message, given without its kind byte. A malformed message changes nothing.
    public mutating func receive(_ payload: ArraySlice<UInt8>, from sender: Session, at now: Instant)
        throws(DecodeError)
    {
        // A sender that membership doesn't know yet will retransmit.
        guard let message = try SettingsMessage(decoding: payload),
            let index = peers.firstIndex(where: { $0.member.session == sender })
        else { return }
        switch message {
        case .status(let status, let sequence, let ack, let wantsAck):
            guard status.receiver == session.salt else { return }
            peers[index].receive(status, sequence: sequence, ack: ack, wantsAck: wantsAck, at: now)
        case .request(let digest, let first):
            let blob = [journal.committed.blob, coordinator.blob].first { $0?.digest == digest } ?? nil
            actions += (blob?.chunks(from: Int(first)) ?? []).map { .send($0.encoded, to: sender.node) }
        case .chunk(let digest, let chunkIndex, let count, let bytes):
            guard let blob = downloads.receive(bytes, of: digest, index: Int(chunkIndex), count: Int(count), at: now)
            else { return }
            try open(blob, at: now)
        }
    }

    /// Merges a downloaded state, or has the daemon check a downloaded proposal.
    private mutating func open(_ blob: Blob, at now: Instant) throws(DecodeError) {
        if let index = peers.firstIndex(where: { $0.status?.proposal == blob.digest }) {
            peers[index].checkStarted = blob.digest
            var reader = ByteReader(blob.bytes)
            let (nonce, edits) = (try reader.readInteger(UInt64.self), try reader.readEdits())
            trials.start(nonce, at: now)
            actions.append(.daemon(.check(edits, id: blob.digest)))
        } else if peers.contains(where: { isCompatible($0) && $0.status?.digest == blob.digest }) {
            let before = journal.working.store.shared.values
            journal.merge(try SharedSettings(decoding: blob.bytes), digest: blob.digest)
            closePages(protectedIn: before)
        }
    }

    /// Returns whether a site message may be sent to a member now.
    ///
    /// A peer learns of releases only after it has committed the sender's settings. So, by induction, every node that
    /// knows of a release has the protections that were in force where it was published.
    public mutating func admitSiteMessage(to node: NodeID) -> Bool {
        guard let index = peers.firstIndex(where: { $0.id == node }), !hasSettings(peers[index]) else { return true }
        peers[index].hasMissedSiteMessages = true
        return false
    }

    /// Returns whether a member's site message may be handled now.
    ///
    /// The sender may have meant it for the node that had this address before, and that had the sender's settings.
    public func acceptsSiteMessage(from node: NodeID) -> Bool {
        peers.first { $0.id == node }?.outgoing.committedRevision != 0
    }

    /// The fingerprint of the cluster's newest key. Set it after a rotation.
    public var keyFingerprint: UInt64 {
        get { journal.working.store.keyFingerprint }
        set { journal.update { $0.keyFingerprint = newValue } }
    }

    /// Records that the node now belongs to the cluster with this key. Its settings stay in force until it has that
    /// cluster's.
    /// - Parameter bringsPeers: Whether the nodes of its former cluster follow.
    public mutating func joinCluster(
        withKey fingerprint: UInt64, as kind: SettingsStore.OfferKind, bringsPeers: Bool, at now: Instant
    ) {
        while let request = coordinator.finish() {
            actions.append(.daemon(.finished(request.id, .interrupted)))
        }
        let closing = kind == .admitted ? editsClosingAllProtections : []
        journal.reset { store in
            store.leaveCluster(as: kind, bringsPeers: bringsPeers)
            for edit in closing { store.offer?.values[edit.key] = edit.value }
            store.keyFingerprint = fingerprint
        }
        (seniority, trials) = (nil, ChangeTrials())
        if kind == .admitted { hasServed = false }
        // The former peers have another key now, and what they last said must not be merged again.
        if !bringsPeers { peers = [] }
        for index in peers.indices {
            (peers[index].firstSeen, peers[index].divergedSince) = (now, nil)
            (peers[index].outgoing.committedRevision, peers[index].outgoing.verifiedRevision) = (0, 0)
        }
    }

    /// Continues under a new node ID.
    public mutating func renew(_ session: Session) {
        (self.session, peers, clock) = (session, [], HybridClock(session.node, name: name))
    }

    // MARK: - Events from the daemon

    /// Starts a change, which ends with ``SettingsTask/finished(_:_:)``.
    public mutating func propose(_ proposal: SettingsProposal, id: UInt64) {
        coordinator.enqueue(.init(id: id, proposal: proposal, isStartup: false))
    }

    /// Adds the edits of a file that also has another cluster's key. Like a first file, it takes nothing away there.
    public mutating func offer(_ proposal: SettingsProposal) {
        journal.update { store in
            var offer = store.offer ?? SettingsStore.Offer(kind: .newKey, values: [:], time: proposal.time)
            offer.values = offer.values.applying(proposal.edits)
            (store.offer, store.baseline) = (offer, proposal.baseline ?? store.baseline)
        }
    }

    /// Reports the result of ``SettingsTask/check(_:id:)``: why the change can't work here, or nil.
    public mutating func checkCompleted(_ id: UInt64, problem: String?) {
        let objection = problem.map(reason)
        coordinator.checkCompleted(id, objection: objection)
        guard let index = peers.firstIndex(where: { $0.checkStarted == id }) else { return }
        (peers[index].outgoing.checkedProposal, peers[index].outgoing.objection) = (id, objection)
    }

    /// Reports that the store of ``SettingsTask/commit(_:generation:)`` is on the disk and in force.
    public mutating func commitCompleted(_ generation: UInt64) { journal.commitCompleted(generation) }

    /// Reports that the store of ``SettingsTask/commit(_:generation:)`` couldn't be saved, and so isn't in force.
    public mutating func commitFailed(_ generation: UInt64, at now: Instant) {
        journal.commitFailed(generation, at: now)
        guard coordinator.isCommitting(in: generation), let request = coordinator.finish() else { return }
        journal.discardUncommitted()
        actions.append(.daemon(.finished(request.id, .notStored)))
    }

    /// Reports how the node is worse off since the last report, or nil if it isn't. A report also covers the earlier
    /// generations.
    public mutating func verificationCompleted(_ generation: UInt64, problem: String?, at now: Instant) {
        let (nonces, before) = (trials.end(through: generation, at: now), journal.working.generation)
        if let reason = problem.map(reason) {
            journal.update { for nonce in nonces { $0.shared.undo(nonce, because: reason) } }
        }
        // After an undo, peers must not hear that the change is verified before they can see the undo.
        if journal.working.generation != before { undoGeneration = journal.working.generation }
        if generation >= undoGeneration { journal.markVerified(generation) }
    }

    /// Undoes a provisional change whose time is up, unless it has been kept.
    public mutating func expire(_ change: ProvisionalChange) { journal.update { $0.shared.expire(change) } }

    /// Sets whether the daemon has to restart. It gets ``SettingsTask/restart`` when no other node is restarting.
    public mutating func setNeedsRestart(_ isNeeded: Bool) { restarts.setNeeded(isNeeded) }

    private func reason(_ problem: String) -> String {
        String(String.UnicodeScalarView("\(name): \(problem)".unicodeScalars.prefix(SettingsStatus.maxReasonLength)))
    }
}

/// What a ``SettingsReplica`` asks of the daemon.
public enum SettingsTask: Sendable {
    /// Check whether these edits can work on this node, and call `checkCompleted`.
    case check([SettingEdit], id: UInt64)
    /// Save the store and put its values in force, then call `commitCompleted` or `commitFailed`. Afterwards, call
    /// `verificationCompleted`.
    case commit(SettingsStore, generation: UInt64)
    /// The proposal with this ID has ended.
    case finished(UInt64, ProposalOutcome)
    /// Restart now.
    case restart

    /// The ID of ``SettingsStore/startupProposal``.
    public static let startupProposalID: UInt64 = 0
}
