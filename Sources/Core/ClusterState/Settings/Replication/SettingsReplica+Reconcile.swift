public import Wire

/// Derives the replica's next steps from its whole state.
extension SettingsReplica {
    /// How long two origins stay apart. One of them may yet turn out to have joined the other.
    private static let divergenceTimeout = Duration.seconds(10)

    /// Re-evaluates the state, and returns the actions of this call and of the events before it.
    public mutating func reconcile(at now: Instant) -> [Action] {
        nextDeadline = nil
        reconcileLineage(at: now)
        resolveOfferIfReady(at: now)
        updateProgress(at: now)
        advanceProposals(at: now)
        updateMarkers()
        closeLegacyPages()
        trials.update(journal.working)
        if let version = journal.takeCommit(at: now) {
            actions.append(.daemon(.commit(version.store, generation: version.generation)))
        }
        if restarts.takeTurn(of: session.node, among: peers, at: now) { actions.append(.daemon(.restart)) }
        requestBlobs(at: now)
        sendStatuses(at: now)
        hold = findHold(at: now)
        updateLaggingPeers(at: now)
        for deadline in [journal.nextDeadline, downloads.nextDeadline, coordinator.deadline, restarts.nextDeadline] {
            wake(at: deadline, after: now)
        }
        defer { actions = [] }
        return actions
    }

    /// Whether a peer's settings belong to this node's cluster. False until its first status arrives.
    func isCompatible(_ peer: SettingsPeer) -> Bool {
        peer.status.map { journal.working.store.lineage.relation(to: $0.lineage) == .compatible } ?? false
    }

    /// Whether a peer has committed all settings that are in force here, or are about to be.
    func hasSettings(_ peer: SettingsPeer) -> Bool {
        let digest = journal.committed.blob.digest
        guard journal.working.blob.digest == digest || journal.nextDeadline != nil, !store.hasUnsharedProtection else {
            return false
        }
        // The peer may have removed a protection, in which case this node has yet to close its releases.
        if let theirs = peer.status?.digest, journal.generation(including: theirs) == nil, store.shared.hasProtection {
            return false
        }
        return digest == Blob.emptySettings.digest || digest == peer.status?.digest
            || peer.status?.committedRevision == journal.revision
    }

    mutating func wake(at deadline: Instant?, after now: Instant) {
        if let deadline, deadline > now { nextDeadline = min(nextDeadline ?? deadline, deadline) }
    }

    /// Follows a peer that has joined another cluster, and adopts or merges the origins of the others.
    private mutating func reconcileLineage(at now: Instant) {
        let own = journal.working.store.lineage
        if peers.contains(where: { $0.status.map { own.relation(to: $0.lineage) } == .localAbsorbed }) {
            joinCluster(withKey: journal.working.store.keyFingerprint, as: .admitted, bringsPeers: true, at: now)
        }
        for index in peers.indices {
            guard let theirs = peers[index].status?.lineage else { continue }
            let relation = journal.working.store.lineage.relation(to: theirs)
            peers[index].divergedSince = relation == .compatible ? nil : peers[index].divergedSince ?? now
            if relation == .diverged { peers[index].hadOtherOrigin = true }
            let mergeAt = peers[index].divergedSince?.advanced(by: Self.divergenceTimeout)
            wake(at: mergeAt, after: now)
            journal.update { store in
                if relation == .compatible { store.lineage.adopt(theirs) }
                guard let mergeAt, mergeAt <= now else { return }
                if relation == .diverged { store.lineage.merge(with: theirs) }
                // No peer has another origin, so this node was admitted to its own cluster again.
                if relation == .peerAbsorbed { store.lineage.restoreOrigin(theirs.origin) }
            }
        }
    }

    /// The rank of this node's offer: a published site first, then the kind of offer, the boot count and the uptime.
    func makeSeniority(at now: Instant) -> UInt64 {
        let kind = UInt64(journal.working.store.offer?.kind.rawValue ?? 0)
        let uptime = UInt64(clamping: Int64(startedAt.duration(to: now) / .milliseconds(1)))
        return (hasPublishedRelease ? 1 << 63 : 0) | kind << 56 | min(session.bootCounter, 0xFFFF) << 40
            | min(uptime, 1 << 40 - 1)
    }

    /// Resolves this node's offer once it has the settings of its peers. The most senior offer goes first.
    private mutating func resolveOfferIfReady(at now: Instant) {
        guard let offer = journal.working.store.offer, !peers.isEmpty else { return }
        let seniority = seniority ?? makeSeniority(at: now)
        self.seniority = seniority
        let live = peers.filter(\.member.isAlive)
        let statuses = live.filter(isCompatible).compactMap(\.status)
        guard !statuses.isEmpty, statuses.allSatisfy({ journal.generation(including: $0.digest) != nil }) else {
            return
        }
        // New nodes that start together may find each other before they find the cluster.
        if now < discoveryEndsAt,
            offer.values.keys.contains(where: { journal.working.store.shared.stamp(of: $0) == nil })
        {
            return wake(at: discoveryEndsAt, after: now)
        }
        // A blank or outdated peer may lack the protections of this node's release.
        guard
            offer.kind != .damaged
                || statuses.contains(where: { $0.release == release || $0.release.number > release.number })
        else { return }
        if !journal.working.store.shared.isEstablished {
            // A peer that hasn't answered may have the cluster's settings, or the senior offer.
            let silentUntil = live.filter { $0.status == nil }.map { $0.firstSeen.advanced(by: Self.gracePeriod) }.max()
            wake(at: silentUntil, after: now)
            guard !offer.kind.isPassive, silentUntil ?? now <= now, statuses.allSatisfy({ $0.seniority <= seniority })
            else { return }
        }
        var random = random
        journal.update { [name] in $0.resolveOffer(author: name, seniority: seniority, using: &random) }
        self.random = random
    }

    /// Notes how much of each peer's state this node has committed and verified.
    private mutating func updateProgress(at now: Instant) {
        for index in peers.indices {
            guard let status = peers[index].status else { continue }
            let generation = isCompatible(peers[index]) ? journal.generation(including: status.digest) : nil
            let isCommitted = generation ?? .max <= journal.committed.generation
            if isCommitted { peers[index].outgoing.committedRevision = status.revision }
            if generation ?? .max <= journal.verifiedGeneration {
                peers[index].outgoing.verifiedRevision = status.revision
            }
            let isAhead =
                !isCommitted && isCompatible(peers[index])
                && (status.number > store.shared.highestNumber || journal.retryAt != nil)
            peers[index].aheadSince = isAhead ? peers[index].aheadSince ?? now : nil
        }
    }

    /// Corrects undos, and records upgrade conflicts and which private pages of older nodes the cluster has and lacks.
    private mutating func updateMarkers() {
        let own = Set([protectionHash, store.baseline.protectionHash].compactMap { $0 })
        let legacy = Set(legacyHashes.values).subtracting([0])
        journal.update { store in
            store.shared.correctUndos()
            store.updateConflicts()
            store.shared.requiredProtection.formUnion(
                legacy.subtracting(own).subtracting(store.shared.acceptedProtection))
            guard store.offer == nil, store.shared.isEstablished else { return }
            // An older node with the same file may be off now, and must not stop the cluster when it returns.
            let relevant = legacy.union(store.shared.requiredProtection)
            store.shared.acceptedProtection.formUnion(
                own.filter { relevant.contains($0) || $0 == store.baseline.protectionHash })
        }
    }

    /// Downloads the states that this node lacks, and the proposals that it hasn't checked.
    private mutating func requestBlobs(at now: Instant) {
        var wanted: [UInt64: [NodeID]] = [:]
        for peer in peers where isCompatible(peer) {
            guard let status = peer.status else { continue }
            if journal.generation(including: status.digest) == nil {
                wanted[status.digest, default: []].append(peer.id)
            }
            // A proposal is checked against the settings that its author has.
            if status.proposal != 0, status.proposal != peer.checkStarted,
                peer.outgoing.committedRevision == status.revision
            {
                wanted[status.proposal] = [peer.id]
            }
        }
        downloads.setWanted(wanted, at: now)
        actions += downloads.takeRequests(at: now).map { .send($0.message.encoded, to: $0.peer) }
    }

    private mutating func sendStatuses(at now: Instant) {
        let offerSeniority = store.offer.map { $0.kind.isPassive ? 0 : seniority ?? 0 } ?? 0
        let number = store.shared.highestNumber
        for index in peers.indices {
            var status = peers[index].outgoing
            status.receiver = peers[index].member.session.salt
            status.release = store.hasUnsharedProtection ? ReleaseMark() : release
            (status.lineage, status.revision) = (store.lineage, journal.revision)
            (status.digest, status.number) = (journal.committed.blob.digest, number)
            (status.seniority, status.restart) = (offerSeniority, restarts.state)
            status.proposal = coordinator.blob?.digest ?? 0
            peers[index].outgoing = status
            if let message = peers[index].takeMessage(counter: &statusCounter, at: now) {
                actions.append(.send(message.encoded, to: peers[index].id))
            }
            wake(at: peers[index].sendAt, after: now)
            if peers[index].hasMissedSiteMessages, hasSettings(peers[index]) {
                peers[index].hasMissedSiteMessages = false
                actions.append(.resumeSiteMessages(to: peers[index].id))
            }
        }
    }

    private mutating func updateLaggingPeers(at now: Instant) {
        for index in peers.indices {
            let digest = peers[index].status?.digest
            let previous = peers[index].differsSince.flatMap { $0.digest == digest ? $0 : nil }
            peers[index].differsSince = digest == journal.committed.blob.digest ? nil : previous ?? (digest, now)
            let laggingAt = peers[index].differsSince?.time.advanced(by: Self.gracePeriod)
            peers[index].isLagging = laggingAt.map { $0 <= now } ?? false
            wake(at: laggingAt, after: now)
        }
    }

    private mutating func findHold(at now: Instant) -> Hold? {
        var isSyncing = false
        for peer in peers {
            if let behindAt = peer.aheadSince?.advanced(by: Self.gracePeriod) {
                if behindAt <= now { return .behind }
                wake(at: behindAt, after: now)
                isSyncing = true
            }
            let isSynced = peer.status?.revision == peer.outgoing.committedRevision && store.offer == nil
            let isRejoining = store.offer?.kind == .admitted && peer.status?.lineage.origin ?? 0 != 0
            let awaitsMerge = isRejoining || peer.hadOtherOrigin && peer.member.isServing
            let timeout = peer.firstSeen.advanced(by: Self.gracePeriod + (awaitsMerge ? Self.divergenceTimeout : .zero))
            guard !hasServed, peer.member.isAlive, !isSynced, now < timeout else { continue }
            wake(at: timeout, after: now)
            isSyncing = true
        }
        if store.isDamaged { return isSyncing ? .syncing : .damaged }
        let required = journal.working.store.shared.requiredProtection.subtracting(store.shared.acceptedProtection)
        let isLacking = required.contains { $0 != protectionHash }
        if isSyncing, !hasServed { return .syncing }
        return isLacking ? .lacksProtection : nil
    }
}
