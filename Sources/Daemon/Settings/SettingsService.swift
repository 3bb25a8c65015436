internal import ClusterState
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Settings

/// Executes the tasks of the node's `SettingsReplica`: it checks, saves, applies and verifies the cluster's settings.
///
/// The configuration in force is this node's file combined with the cluster's values. Events that change it are handled
/// one at a time.
actor SettingsService: Service, ClusterSettingsAccess {
    private enum Event: Sendable {
        case task(SettingsTask)
        case adopt(Configuration.LoadResult, done: AsyncStream<Void>.Continuation)
    }

    nonisolated let commits = LatestValue(0)
    /// The valid file that is in force.
    private(set) var file: Configuration.LoadResult
    /// The cluster's settings that are in force.
    private(set) var store: SettingsStore
    /// The timers of the provisional changes in `store`.
    private(set) var undoTimers: ProvisionalChangeTimers
    /// Settings that need a restart have the values that the daemon started with.
    private var running: Configuration
    private let subscribers: [any SettingsSubscriber]
    private let sharedFiles: SharedFiles
    private var verifier: SettingsVerifier
    private var verification: Task<Void, Never>?
    /// The proposals that wait for their outcome; nil once the service has stopped.
    private var waiting: [UInt64: CheckedContinuation<ProposalOutcome, Never>]? = [:]
    private var lastProposalID = SettingsTask.startupProposalID
    private var warnings = SettingsWarnings()

    private let events: AsyncStream<Event>
    private let eventQueue: AsyncStream<Event>.Continuation
    private let mailbox: Mailbox
    private let fileWriter: NodeFileWriter
    private let daemonState: DaemonState
    private let restart: RestartTrigger
    private let logger: Logger

    init(
        _ startup: StartupSettings, subscribers: [any SettingsSubscriber], sharedFiles: SharedFiles, mailbox: Mailbox,
        fileWriter: NodeFileWriter, daemonState: DaemonState, restart: RestartTrigger, logger: Logger
    ) {
        (file, store, running) = (startup.file, startup.store, startup.resolved.configuration)
        (self.mailbox, self.fileWriter, self.daemonState) = (mailbox, fileWriter, daemonState)
        (self.subscribers, self.sharedFiles, self.restart, self.logger) = (subscribers, sharedFiles, restart, logger)
        verifier = SettingsVerifier(startup.resolved.configuration, daemonState: daemonState)
        undoTimers = ProvisionalChangeTimers(mailbox: mailbox)
        (events, eventQueue) = AsyncStream.makeStream()
    }

    /// The file and the cluster's settings at one moment, and whether a change that was submitted here hasn't ended.
    var state: (file: Configuration.LoadResult, store: SettingsStore, isChanging: Bool) {
        (file, store, waiting?.isEmpty == false)
    }

    /// Queues a task of the replica. Doesn't block, so the node thread may call it.
    nonisolated func enqueue(_ task: SettingsTask) { eventQueue.yield(.task(task)) }

    /// Checks a change on all live nodes, puts it in force there, and returns how that ended.
    func submit(_ proposal: SettingsProposal) async -> ProposalOutcome {
        guard waiting != nil else { return .interrupted }
        if proposal.author == nil, let reason = refusal(of: proposal.edits) { return .refused(reason: reason) }
        lastProposalID += 1
        let id = lastProposalID
        return await withCheckedContinuation { continuation in
            waiting?[id] = continuation
            mailbox.post(.updateSettings { replica, _ in replica.propose(proposal, id: id) })
        }
    }

    /// Returns why a change from this home is refused before the nodes check it; nil if it isn't.
    private func refusal(of edits: [SettingEdit]) -> String? {
        if let reason = daemonState.homeLinks.followerRule?.refusal(of: edits, in: store) { return reason }
        guard let rule = HomeUpstreamRule(daemonState.snapshot.node?.members ?? []) else { return nil }
        let next = SettingsCheck(file: file, store: store, running: running).resolved(with: edits)
        return rule.refusal(changing: running.apps, to: next.configuration.apps)
    }

    /// Puts the node's own settings from a valid file in force.
    func adopt(_ file: Configuration.LoadResult) async {
        let (completion, done) = AsyncStream.makeStream(of: Void.self)
        guard case .enqueued = eventQueue.yield(.adopt(file, done: done)) else { return }
        for await _ in completion {}
    }

    /// Sets how the last edit of the file ended; nil if there was none.
    func setFileOutcome(_ outcome: ProposalOutcome?) {
        warnings.fileOutcome = outcome
        publishWarnings()
    }

    func run() async {
        warnings.update(ResolvedConfiguration(file: file, values: store.orderedValues), file: file, store: store)
        publishWarnings()
        undoTimers.update(store.shared.provisionalChanges)
        for await event in events.cancelOnGracefulShutdown() {
            switch event {
            case .task(let task): await execute(task)
            case .adopt(let newFile, let done):
                file = newFile
                await apply(isNewFile: true)
                done.finish()
            }
        }
        eventQueue.finish()
        undoTimers.update([])
        verification?.cancel()
        for continuation in (waiting ?? [:]).values { continuation.resume(returning: .interrupted) }
        waiting = nil
    }

    private func execute(_ task: SettingsTask) async {
        switch task {
        case .check(let edits, let id):
            var check = SettingsCheck(file: file, store: store, running: running)
            check.keepsDashboardPorts = daemonState.snapshot.node?.records.hasEverHadPassword(.admin) == true
            let problem = check.problem(with: edits)
            mailbox.post(.updateSettings { replica, _ in replica.checkCompleted(id, problem: problem) })
        case .commit(let newStore, let generation): await commit(newStore, generation: generation)
        case .finished(SettingsTask.startupProposalID, let outcome): setFileOutcome(outcome)
        case .finished(let id, let outcome): waiting?.removeValue(forKey: id)?.resume(returning: outcome)
        case .restart:
            logger.notice("this node restarts for its new settings")
            restart.request()
        }
    }

    private func commit(_ newStore: SettingsStore, generation: UInt64) async {
        guard await fileWriter.save(settings: newStore.encoded) else {
            await sharedFiles.applySSHKeys(ofUnstored: newStore)
            return mailbox.post(.updateSettings { $0.commitFailed(generation, at: $1) })
        }
        verification?.cancel()
        await verification?.value
        verifier.recordHeldAddresses()
        logUndoneChanges(in: newStore)
        SettingsEvents.record(changesFrom: store, to: newStore, in: daemonState)
        warnings.storeChanged(from: store, to: newStore)
        store = newStore
        undoTimers.update(store.shared.provisionalChanges)
        await apply()
        mailbox.post(.updateSettings { replica, _ in replica.commitCompleted(generation) })
        commits.update { $0 += 1 }
        verification = Task { [verifier, running] in
            let problem = await verifier.problem(with: running)
            guard !Task.isCancelled else { return }
            self.verifier = SettingsVerifier(running, daemonState: daemonState)
            mailbox.post(.updateSettings { $0.verificationCompleted(generation, problem: problem, at: $1) })
        }
    }

    /// Passes the configuration to the subscribers if it has changed, and asks for a restart if a setting needs one.
    private func apply(isNewFile: Bool = false) async {
        let resolved = ResolvedConfiguration(file: file, values: store.orderedValues)
        let changes = running.changes(to: resolved.configuration)
        let next = running.withReloadableSettings(of: resolved.configuration)
        if next != running {
            running = next
            let subscriptions = subscribers.flatMap(\.subscriptions)
            for subscription in subscriptions where subscription.isUrgent { await subscription.apply(next) }
            for change in changes where !change.needsRestart { logger.notice("\(change)") }
            for subscription in subscriptions where !subscription.isUrgent { await subscription.apply(next) }
        }
        await sharedFiles.apply(running, store: store)
        daemonState.homeLinks.apply(store, isRecent: daemonState.snapshot.node?.hasCurrentSettings == true)
        let restartChanges = changes.filter(\.needsRestart)
        if restartChanges != warnings.restartChanges {
            for change in restartChanges { logger.notice("\(change)") }
            warnings.restartChanges = restartChanges
            mailbox.post(.updateSettings { replica, _ in replica.setNeedsRestart(!restartChanges.isEmpty) })
        }
        warnings.update(resolved, file: file, store: store, isProposing: !isNewFile && waiting?.isEmpty == false)
        publishWarnings()
    }

    private func logUndoneChanges(in newStore: SettingsStore) {
        let known = Set(store.shared.history.filter { $0.undoReason != nil }.map(\.stamp.nonce))
        for change in newStore.shared.effectiveHistory where !known.contains(change.stamp.nonce) {
            guard let reason = change.undoReason.map(TerminalText.escape) else { continue }
            logger.warning("change \(change.stamp.number) of the settings was undone. On \(reason)")
        }
    }

    private func publishWarnings() {
        let (texts, previous) = (warnings.all, daemonState.snapshot.settingsWarnings.all)
        guard texts != previous else { return }
        for text in texts where !previous.contains(text) { logger.warning("\(text)") }
        daemonState.update { [warnings] in $0.settingsWarnings = warnings }
    }
}
