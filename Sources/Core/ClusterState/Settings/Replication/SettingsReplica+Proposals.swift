internal import Wire

/// Executes the steps of this node's proposals.
extension SettingsReplica {
    mutating func advanceProposals(at now: Instant) {
        guard now >= discoveryEndsAt || peers.contains(where: { $0.status != nil }) else {
            return wake(at: discoveryEndsAt, after: now)
        }
        // The edits of the file are still in force on this node alone if the disk was full.
        if let proposal = journal.working.store.startupProposal, coordinator.isIdle, journal.retryAt == nil {
            coordinator.enqueue(.init(id: SettingsTask.startupProposalID, proposal: proposal, isStartup: true))
        }
        let live = peers.filter { $0.member.isAlive && ($0.status == nil || isCompatible($0)) }
        while let step = coordinator.advance(journal, peers: live, using: &random, at: now) {
            switch step {
            case .check(let blob, let edits): actions.append(.daemon(.check(edits, id: blob.digest)))
            case .write(let request, let nonce): write(request, nonce: nonce, at: now)
            case .finish(let request, let outcome): finish(request, outcome, at: now)
            }
        }
    }

    /// Writes a proposal that has passed its checks into the working store.
    private mutating func write(_ request: ChangeCoordinator.Request, nonce: UInt64, at now: Instant) {
        var store = journal.working.store
        let (proposal, byteCount) = (request.proposal, store.shared.byteCount)
        guard !store.isDamaged || proposal.acceptsMissingProtection || proposal.isAllowedWhileDamaged else {
            return finish(request, .settingsLost, at: now)
        }
        let number = apply(proposal, nonce: nonce, to: &store, at: now)
        guard store.shared.byteCount <= max(byteCount, SharedSettings.maxByteCount) || proposal.edits.isEmpty else {
            return finish(request, .tooLarge, at: now)
        }
        if request.isStartup { store.startupProposal = nil }
        store.startupProposal?.edits.removeAll { edit in proposal.edits.contains { $0.key == edit.key } }
        trials.start(nonce, at: now)
        journal.update { $0 = store }
        coordinator.didWrite(generation: journal.working.generation, number: number)
    }

    /// Applies a proposal to a store, and returns the number of the change; nil if no value differs.
    private mutating func apply(
        _ proposal: SettingsProposal, nonce: UInt64, to store: inout SettingsStore, at now: Instant
    ) -> UInt64? {
        store.baseline = proposal.baseline ?? store.baseline
        if let change = proposal.keptChange { store.shared.keep(change) }
        let (values, conflicts) = (store.settledValues, store.shared.openConflicts)
        // A marker needs the stamp of its change, even if an earlier one has left the same value.
        let edits = proposal.edits.filter {
            values[$0.key] != $0.value || conflicts.contains($0.key) || $0.key.isProvisionalMarker || $0.order != nil
        }
        guard !edits.allSatisfy(\.key.isProvisionalMarker) || proposal.acceptsMissingProtection else { return nil }
        let staysDamaged = store.isDamaged && !proposal.acceptsMissingProtection
        // A join may fail, and must not establish the file's values. A home's receipts need their revisions.
        if !staysDamaged || proposal.author != nil {
            store.resolveOffer(author: name, seniority: seniority ?? makeSeniority(at: now), using: &random)
            store.establish(nonce: nonce)
            if staysDamaged { store.offer = SettingsStore.Offer(kind: .damaged, values: [:], time: 0) }
        }
        if proposal.acceptsMissingProtection {
            store.shared.acceptedProtection.formUnion(store.shared.requiredProtection)
        }
        let stamp = ChangeStamp(
            number: store.shared.nextNumber, nonce: nonce, source: proposal.source, author: proposal.author ?? name,
            time: proposal.time)
        let closing = ClosedPages.edits(
            from: values, to: values.applying(edits),
            by: proposal.author == nil ? .person(nonce: nonce) : .home(live: proposal.authorReleases),
            inventory: inventory, writer: "\(session.node)")
        store.shared.write(
            edits.filter { edit in !closing.contains { $0.key == edit.key } } + closing, stamp: stamp, clock: clock)
        return edits.isEmpty ? nil : stamp.number
    }

    /// After a merge has removed protections, keeps them closed in the releases that their remover didn't know.
    ///
    /// Settings travel before releases, so no release in the inventory was published with knowledge of the removal.
    mutating func closePages(protectedIn before: SettingValues) {
        let shared = journal.working.store.shared
        writeUnchecked(
            ClosedPages.edits(
                from: before, to: shared.values, by: .peer(shared), inventory: inventory, writer: "\(session.node)"))
    }

    /// Closes the pages whose protection was removed before this version ran.
    mutating func closeLegacyPages() {
        let store = journal.working.store
        // A blank node must first get the cluster's releases.
        guard store.offer == nil, hasPublishedRelease || inventory.listed != inventory.live else { return }
        writeUnchecked(
            ClosedPages.edits(forLegacyRemovalsIn: store.shared, inventory: inventory, writer: "\(session.node)"))
    }

    /// The edits that close the releases of a node that takes them to another cluster, without its protections.
    var editsClosingAllProtections: [SettingEdit] {
        // An unpublished site folder may be a copy of what that cluster shows in public.
        let inventory = hasPublishedRelease ? ClosedPages.Inventory(listed: inventory.listed) : inventory
        let values = journal.working.store.values
        return ClosedPages.edits(
            from: values, to: values.filter { !$0.key.isProtection }, by: .admission, inventory: inventory,
            writer: "\(session.node)")
    }

    /// Closes paths in a release, unless a person has opened them. Returns its closed paths after the next commit.
    public mutating func close(_ paths: [String], in release: ClosedPages.Release) -> [String] {
        let pages = ClosedPages(journal.working.store.values)
        writeUnchecked(
            paths.flatMap { pages.edits(closing: [release], at: $0, by: "\(session.node)", listed: inventory.listed) })
        return ClosedPages(journal.working.store.values).pathsByRelease[release] ?? []
    }

    /// Writes hidden settings that no peer may refuse.
    private mutating func writeUnchecked(_ edits: [SettingEdit]) {
        guard !edits.isEmpty else { return }
        let shared = journal.working.store.shared
        let stamp = ChangeStamp(
            number: shared.nextNumber, nonce: random.next(), source: .command, author: name, time: 0)
        journal.update { $0.shared.write(edits, stamp: stamp, clock: clock) }
    }

    private mutating func finish(_ request: ChangeCoordinator.Request, _ outcome: ProposalOutcome, at now: Instant) {
        _ = coordinator.finish()
        actions.append(.daemon(.finished(request.id, outcome)))
        guard request.isStartup, journal.working.store.startupProposal != nil, outcome != .notStored else { return }
        // The edits have been in force on this node, so their protections stay although the rest is dropped.
        var store = journal.working.store
        let protections = request.proposal.edits.filter { $0.key.isProtection && $0.value != nil }
        if !store.isDamaged {
            let proposal = SettingsProposal(protections, source: .file, time: request.proposal.time)
            _ = apply(proposal, nonce: random.next(), to: &store, at: now)
        }
        store.startupProposal = nil
        journal.update { $0 = store }
    }
}
