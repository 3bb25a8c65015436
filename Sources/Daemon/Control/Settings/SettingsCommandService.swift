internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Publishing
internal import ServiceLifecycle
internal import Settings
internal import Wire

/// Executes the requests of `bramble config`, on neither the node thread nor the control socket's thread.
///
/// Changes run one at a time, and each is computed from the settings that the one before it has left. Requests that
/// only read don't wait for them. The queues are bounded by the control socket's connections.
struct SettingsCommandService: Service {
    private struct Job: Sendable {
        let request: SettingsRequest
        let userID: UInt32?
        let receivedAt: Instant
        let respond: @Sendable (ControlReply) -> Void
    }

    private let reads = AsyncStream.makeStream(of: Job.self)
    private let changes = AsyncStream.makeStream(of: Job.self)
    let settings: SettingsService
    let daemonState: DaemonState
    let shutdown: Shutdown
    let logger: Logger

    /// How long a change waits for a node that lacks the settings of its peers.
    private static let catchUpTimeout = Duration.seconds(5)
    private static let stoppingMessage = "This node is stopping, so nothing was changed. Use another one."

    /// Queues a request. Doesn't block.
    func enqueue(_ request: SettingsRequest, from caller: Caller, respond: @escaping Respond) {
        let userID: UInt32? = if case .user(let id) = caller { id } else { nil }
        let job = Job(request: request, userID: userID, receivedAt: MonotonicClock.now(), respond: respond)
        (request.isChange ? changes : reads).continuation.yield(job)
    }

    /// The reply to a request that is still pending when the control socket closes.
    static func interruptedReply(to request: SettingsRequest) -> ControlReply {
        .failure((request.isChange ? ProposalOutcome.interrupted.problem : nil) ?? stoppingMessage)
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            for queue in [reads.stream, changes.stream] {
                group.addTask {
                    for await job in queue.cancelOnGracefulShutdown() { job.respond(await reply(to: job)) }
                }
            }
        }
    }

    private func reply(to job: Job) async -> ControlReply {
        do {
            if job.request.isChange { try await waitUntilCurrent(since: job.receivedAt) }
            let (state, access) = (await settings.state, daemonState.snapshot.node?.siteAccess)
            var commands = SettingsCommands(
                file: state.file, store: state.store,
                lacksProtection: access == .lacksPrivatePages || access == .settingsDamaged)
            commands.secondsLeft = await settings.undoTimers.secondsLeft
            commands.site = daemonState.snapshot.node?.site
            switch try commands.evaluate(job.request) {
            case .reply(let reply): return reply
            case .submit(var plan):
                if state.store.isDamaged, plan.proposal.acceptsMissingProtection {
                    try await closeEarlierReleases(in: &plan, values: state.store.values)
                }
                var reply = ControlReply.success()
                reply.change = try await commit(plan, by: job.userID)
                if case .confirm = job.request, daemonState.snapshot.node?.hasLostRecords == true {
                    let note = try await giveUpRecords()
                    if plan.isEmpty {
                        reply.change?.notes = []
                        let name = daemonState.snapshot.configuration.node.name
                        reply.change?.nodes = .init(applied: [name], off: [], unconfirmed: [], older: [])
                    }
                    reply.change?.notes.append(note)
                }
                return reply
            }
        } catch {
            var reply = ControlReply.failure("\(error)")
            if let error = error as? SettingsEditError { reply.rejection = SettingsRejection(error) }
            if error is SettingsUpdatePlanner.Conflict { reply.rejection = .conflict }
            return reply
        }
    }

    /// The lost settings may have kept pages closed in the releases that aren't live.
    private func closeEarlierReleases(in plan: inout SettingsCommands.Plan, values: SettingValues)
        async throws(SettingsRefusal)
    {
        guard let edits = await daemonState.recovery?.editsClosingEarlierReleases(in: values) else {
            throw SettingsRefusal("Nothing was changed, because this node can't list its releases. Try again.")
        }
        plan.proposal.edits += edits
        if !edits.isEmpty { plan.report.notes.append("Releases that aren't live stay closed until you open them.") }
    }

    /// Returns what the owner has to do next.
    private func giveUpRecords() async throws(SettingsRefusal) -> String {
        guard await daemonState.recovery?.giveUp() == true else {
            throw SettingsRefusal(
                "This node can't write to its card, so it still serves nothing. `bramble status` says more.")
        }
        return "This node serves the main site again. Publish your other sites and apps again, and make new tokens and "
            + "passwords. Up to ten releases that were found on the card are among the main site's releases."
    }

    /// Waits until this node has the settings of its peers, and no edit of its file is on its way.
    private func waitUntilCurrent(since start: Instant) async throws(SettingsRefusal) {
        repeat {
            guard !shutdown.isInProgress else { break }
            let waited = start.duration(to: MonotonicClock.now())
            // The client may give up before a change that starts any later has ended.
            guard waited < SettingsRequest.maxQueueTime else {
                throw SettingsRefusal("Nothing was changed, because this node is busy with other changes. Try again.")
            }
            switch daemonState.snapshot.node?.siteAccess {
            case .settingsBehind? where waited >= Self.catchUpTimeout:
                throw SettingsRefusal(
                    "Nothing was changed, because the other nodes have newer settings than this one. Use one of them. "
                        + "`bramble status` says more.")
            case nil, .awaitingPeers?, .settingsBehind?: continue
            case .open?, .behind?, .lacksPrivatePages?, .settingsDamaged?, .recordsLost?:
                if await !settings.state.isChanging { return }
            }
        } while await sleepUnlessCancelled(.milliseconds(20))
        throw SettingsRefusal(Self.stoppingMessage)
    }

    /// Puts a change in force on all live nodes. Every command that changes the settings goes through here.
    /// - Parameter userID: The user who runs the command; nil if unknown.
    private func commit(_ plan: SettingsCommands.Plan, by userID: UInt32?) async throws(SettingsRefusal)
        -> SettingsChangeReport
    {
        guard !plan.isEmpty else { return plan.report }
        if let refusal = SettingPermissions.refusal(of: plan.proposal.edits, by: userID) {
            throw SettingsRefusal(refusal)
        }
        if daemonState.snapshot.node?.hasLostRecords == true,
            plan.proposal.edits.contains(where: { $0.key.isProtectedArea && $0.value == nil })
        {
            throw SettingsRefusal(
                "Nothing was changed. This node has lost its list of releases, so it couldn't keep the earlier ones closed. "
                    + "Keep the private pages, also in bramble.toml, until that is repaired. `bramble status` says how."
            )
        }
        var (proposal, report) = (plan.proposal, plan.report)
        proposal.time = SettingsProposal.now
        let outcome = await settings.submit(proposal)
        guard case .applied(let number, let confirmed) = outcome else { throw SettingsRefusal(outcome.problem ?? "") }
        let snapshot = daemonState.snapshot
        let history = SettingsHistory(await settings.store.shared)
        let stamp = history.changes.map(\.stamp).first {
            $0.number == number && $0.author == snapshot.configuration.node.name
        }
        report.id = stamp.map(history.id) ?? number.map { "\($0)" } ?? report.id
        // On a card that has failed, a write may succeed in memory only.
        let stored = confirmed.subtracting(snapshot.node?.site.nodes.filter(\.cannotStore).map(\.node) ?? [])
        report.nodes = snapshot.node.map {
            SettingsChangeReport.Nodes(
                $0.members, unseen: $0.unseenPeers.map(\.name), confirmed: stored.union([$0.session.node]))
        }
        if SystemNotices().isDataInMemory {
            guard !stored.isEmpty else {
                throw SettingsRefusal(
                    "The change is in force, but a restart undoes it, because this node's card has failed. Replace the card."
                )
            }
            report.nodes?.unsaved = snapshot.configuration.node.name
            report.notes.append("This node's card has failed, so it forgets the change when it restarts.")
        }
        if snapshot.node?.pairing?.isWaitingForAdmission == true {
            report.notes.append(
                "This node waits to be admitted. When it joins, the cluster's settings replace its own.")
        }
        let verb = proposal.keptChange == nil ? "made" : "kept"
        if let id = report.id {
            logger.info("user \(userID.map { "\($0)" } ?? "?") \(verb) change \(id) of the settings")
        }
        return report
    }
}

extension SettingsChangeReport.Nodes {
    /// Sorts the members by whether they have a change. `unseen` are peers that have been off since this node started.
    init(_ members: [Member], unseen: [String], confirmed: Set<NodeID>) {
        func names(_ members: [Member], and others: [String] = []) -> [String] {
            (members.map(\.info.name) + others).sorted(by: NameOrder.isBefore)
        }
        let others = members.filter { !confirmed.contains($0.id) }
        self.init(
            applied: names(members.filter { confirmed.contains($0.id) }),
            off: names(others.filter { !$0.state.isPresent }, and: unseen),
            unconfirmed: names(others.filter { $0.state.isPresent && $0.info.sharesSettings }),
            older: names(others.filter { $0.state.isPresent && !$0.info.sharesSettings }))
    }
}
