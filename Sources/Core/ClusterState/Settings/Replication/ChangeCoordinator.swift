internal import Wire

/// Takes this node's proposals, one at a time, through check, commit and verification on all live nodes.
///
/// No majority is needed: peers that are off or don't answer in time are left out, and get the change later.
struct ChangeCoordinator: Sendable {
    /// A proposal with the number by which the daemon knows it.
    struct Request: Sendable {
        let id: UInt64
        let proposal: SettingsProposal
        let isStartup: Bool
    }

    /// What the replica has to do next.
    enum Step: Sendable {
        case check(Blob, [SettingEdit])
        case write(Request, nonce: UInt64)
        case finish(Request, ProposalOutcome)
    }

    private enum Phase: Sendable {
        /// `verdict` is this node's own, and nil until the daemon has reported it.
        case checking(Blob, verdict: String??)
        /// Waiting for `generation` to be committed. `number` is nil if no value changed.
        case committing(generation: UInt64, number: UInt64?)
        case verifying(generation: UInt64, number: UInt64?, revision: UInt32)
    }

    /// How long peers get for their check.
    private static let checkTimeout = Duration.seconds(3)
    /// How long peers get to apply and verify a change. A DHCP server may take many seconds.
    static let verificationTimeout = Duration.seconds(30)

    private var queue: [Request] = []
    private var phase: Phase?
    private var nonce: UInt64 = 0
    private var undoReason: String?
    /// The end of the wait for peers in the current phase.
    private(set) var deadline: Instant?

    /// The proposal that peers should check.
    var blob: Blob? { if case .checking(let blob, _) = phase { blob } else { nil } }

    /// Whether no proposal is running or waiting.
    var isIdle: Bool { queue.isEmpty }

    mutating func enqueue(_ request: Request) { queue.append(request) }

    mutating func checkCompleted(_ digest: UInt64, objection: String?) {
        if let blob, blob.digest == digest { phase = .checking(blob, verdict: .some(objection)) }
    }

    /// Records that the change is in the working store.
    mutating func didWrite(generation: UInt64, number: UInt64?) {
        (phase, deadline) = (.committing(generation: generation, number: number), nil)
    }

    /// Whether the commit of this generation has the change that is waiting for it.
    func isCommitting(in generation: UInt64) -> Bool {
        if case .committing(let own, _) = phase { own <= generation } else { false }
    }

    /// Ends the current proposal, and returns it.
    mutating func finish() -> Request? {
        (phase, deadline, undoReason) = (nil, nil, nil)
        return queue.isEmpty ? nil : queue.removeFirst()
    }

    /// Advances the current proposal as far as possible.
    /// - Parameter peers: The live peers of this cluster.
    mutating func advance(
        _ journal: SettingsJournal, peers: [SettingsPeer], using random: inout SeededGenerator, at now: Instant
    ) -> Step? {
        guard let request = queue.first else { return nil }
        let isLate = deadline.map { $0 <= now } ?? (phase != nil)
        if isLate { deadline = nil }
        // A peer's state counts once it is committed here, so that the change gets a higher number than all of theirs.
        let hasState = { (peer: SettingsPeer) in peer.status?.revision == peer.outgoing.committedRevision }
        switch phase {
        case nil:
            nonce = random.next()
            var writer = ByteWriter()
            writer.writeInteger(nonce)
            writer.writeEdits(request.proposal.edits)
            let blob = Blob(writer.bytes)
            (phase, deadline) = (.checking(blob, verdict: nil), now.advanced(by: Self.checkTimeout))
            return .check(blob, request.proposal.edits)
        case .checking(let blob, let verdict):
            guard let verdict else { return nil }
            let answers = peers.compactMap(\.status).filter { $0.checkedProposal == blob.digest }
            if let reason = verdict ?? answers.compactMap(\.objection).first {
                return .finish(request, .refused(reason: reason))
            }
            guard isLate || answers.count == peers.count && peers.allSatisfy(hasState) else { return nil }
            if journal.isIdle { return .write(request, nonce: nonce) }
            return journal.retryAt == nil ? nil : .finish(request, .notStored)
        case .committing(let generation, let number):
            guard journal.committed.generation >= generation else { return nil }
            phase = .verifying(generation: generation, number: number, revision: journal.revision)
            deadline = now.advanced(by: Self.verificationTimeout)
            return advance(journal, peers: peers, using: &random, at: now)
        case .verifying(let generation, let number, let revision):
            let change = journal.committed.store.shared.history.first { $0.stamp.nonce == nonce }
            if undoReason == nil, let reason = change?.undoReason {
                // Wait once more, until the old values are back everywhere.
                undoReason = reason
                phase = .committing(generation: journal.committed.generation, number: number)
                return advance(journal, peers: peers, using: &random, at: now)
            }
            // A peer that has undone the change has verified it too, but has a state that this node lacks.
            let confirmed = peers.filter { $0.status?.verifiedRevision ?? 0 >= revision && hasState($0) }
            guard isLate || confirmed.count == peers.count && journal.verifiedGeneration >= generation else {
                return nil
            }
            let applied = ProposalOutcome.applied(number: number, confirmed: Set(confirmed.map(\.id)))
            return .finish(request, undoReason.map { .undone(reason: $0) } ?? applied)
        }
    }
}

/// The changes that this node has checked and not yet verified. It may undo only those: a node that returns after a
/// month and finds its port taken must not change the cluster.
struct ChangeTrials: Sendable {
    /// For each change's nonce: when the trial expires, and the first generation that has the change.
    private var trials: [UInt64: (expiry: Instant, generation: UInt64?)] = [:]

    mutating func start(_ nonce: UInt64, at now: Instant) {
        trials = trials.filter { $0.value.expiry > now }
        trials[nonce] = (now.advanced(by: ChangeCoordinator.verificationTimeout), nil)
    }

    /// Notes which of the changes the working store has.
    mutating func update(_ working: SettingsJournal.Version) {
        for (nonce, trial) in trials where trial.generation == nil {
            guard working.store.shared.history.contains(where: { $0.stamp.nonce == nonce }) else { continue }
            trials[nonce]?.generation = working.generation
        }
    }

    /// Ends the trials of the changes in this generation, and returns the nonces of those that haven't expired.
    mutating func end(through generation: UInt64, at now: Instant) -> [UInt64] {
        let ended = trials.filter { $0.value.generation ?? .max <= generation }
        for nonce in ended.keys { trials[nonce] = nil }
        return ended.filter { $0.value.expiry > now }.keys.sorted()
    }
}
