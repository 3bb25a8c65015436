internal import Wire

/// Takes this node through a plan: fetch, wait for the turn, drain, install, restart, check, soak and confirm.
struct NodeUpdater: Sendable {
    /// How often the daemon may start in one trial. A change of the settings can restart it, too.
    private static let maxStarts: UInt8 = 3
    /// How long before the root helper's deadline a trial gives up, so that it can drain and say why.
    private static let deadlineMargin = Duration.seconds(30)

    private var own: NodeUpdate
    private var phaseStart: Instant
    private var drainStart: Instant?
    /// Whether the present phase may have its effect: the drain, the restart, the confirmation or the revert. It is set
    /// once the live peers know the phase.
    private var isAcknowledged = false
    /// The digests of the bundles that this daemon has checked, and written to the other slot.
    private var fetched: String?
    private var installed: String?
    private var backoff = TaskBackoff()
    /// A task that has just ended and may be wanted again at once. The daemon only starts a task when the value changes.
    private var endedTask: RolloutTask?

    var isActive: Bool { own.phase != .idle && own.phase != .failed }

    /// Concludes from the stored record and the slots what has happened while the daemon was not running.
    init(recoveringIn cluster: ClusterView, at now: Instant, into actions: inout RolloutActions) {
        own = cluster.records[cluster.view.node] ?? NodeUpdate(system: nil)
        phaseStart = now
        guard own.phase != .failed else { return }
        guard let system = cluster.view.system, let trial = own.trial else {
            enter(.idle, at: now)
            return
        }
        let name = cluster.name(of: cluster.view.node)
        if system.version == trial.version {
            guard system.isTrial else {
                enter(.idle, at: now)
                return
            }
            guard own.phase != .reverting else { return }
            enter(.checking, at: now)
            own.trial?.starts = min(trial.starts, Self.maxStarts) + 1
            guard trial.starts >= Self.maxStarts else { return }
            fail("Bramble kept restarting on \(name).", as: .reverting, cluster, at: now, into: &actions)
            return
        }
        // A power cut may have lost the last writes, so a new `failed` in the status counts in every phase.
        let isNewFailure = system.failed == trial.version && (own.phase == .restarting || own.system?.failed == nil)
        if own.hasFailed {
            fail(own.problem, as: .failed, cluster, at: now, into: &actions)
        } else if own.phase.isJudged || isNewFailure && own.phase != .reverting {
            let reason =
                own.phase.isJudged
                ? "\(name) restarted before the system was confirmed. It crashed, hung or lost power."
                : "The system didn't come up on \(name), or the power failed during its start."
            fail(reason, as: .failed, cluster, at: now, into: &actions)
        } else {
            enter(.idle, at: now)
        }
    }

    mutating func step(
        _ cluster: ClusterView, timing: RolloutTiming, at now: Instant, into actions: inout RolloutActions
    ) {
        let view = cluster.view
        own.system = view.system
        adoptTrial(cluster, at: now)
        if own.phase.isJudged || own.phase == .reverting {
            runTrial(cluster, timing: timing, at: now, into: &actions)
        } else if own.phase != .restarting || !isAcknowledged {
            prepare(cluster, timing: timing, at: now)
        }
        switch own.phase {
        case .fetching: actions.task = cluster.records.plan?.bundle.map(RolloutTask.fetch)
        case .installing: actions.task = cluster.records.plan?.bundle.map(RolloutTask.install)
        case .restarting where isAcknowledged: actions.task = .restart
        default: break
        }
        if backoff.isWaiting(at: now) || actions.task == endedTask { actions.task = nil }
        endedTask = nil
        actions.isDrained = wantsDrain(cluster)
        actions.isUpdating = own.phase.isOut
        drainStart = actions.isDrained ? drainStart ?? now : nil
        let hasProgress = own.phase == .fetching || own.phase == .installing
        own.percent = hasProgress ? UInt8(min(max(view.percent, 0), 100) / 10 * 10) : 0
        // The first write gives the records their lineage, so a node that has just joined waits for those of its peers.
        // A cluster without cards writes nothing until it has a plan.
        let stored = cluster.records[view.node]
        guard stored != own, stored != nil || cluster.records.plan != nil || own.system != nil && view.isSynced else {
            return
        }
        actions.changes.write(own, to: NodeUpdate.key(view.node))
    }

    mutating func taskEnded(_ task: RolloutTask, error: String?, timing: RolloutTiming, at now: Instant) {
        if error != nil || ![.restart, .confirm, .revert].contains(task) { endedTask = task }
        if let error {
            backoff.fail(task, error: error, firstDelay: timing.retryDelay, at: now)
            if case .install = task { fetched = nil }
            if task == .restart, own.phase == .restarting { enter(.delayed, at: now) }
        } else if case .fetch(let bundle) = task {
            fetched = bundle.digest
        } else if case .install(let bundle) = task {
            installed = bundle.digest
        }
    }

    private mutating func enter(_ phase: NodeUpdate.Phase, at now: Instant) {
        guard phase != own.phase else { return }
        (own.phase, own.problem, phaseStart, isAcknowledged) = (phase, "", now, false)
        if !phase.isOut { own.trial = nil }
    }

    /// The last node in service keeps its visitors while it installs.
    private func wantsDrain(_ cluster: ClusterView) -> Bool {
        switch own.phase {
        case .draining: isAcknowledged && cluster.hasStandIn(cluster.view.node)
        case .installing: cluster.hasStandIn(cluster.view.node)
        case .restarting, .checking, .reverting: true
        default: false
        }
    }

    private func isDrained(_ cluster: ClusterView, timing: RolloutTiming, at now: Instant) -> Bool {
        drainStart.map { cluster.view.isDrainFinished || $0.duration(to: now) >= timing.drainTimeout } ?? false
    }

    /// Whether every live peer has this node's present record.
    private func isKnownToPeers(_ cluster: ClusterView) -> Bool {
        cluster.view.isSynced && cluster.records[cluster.view.node] == own
    }

    // MARK: - Before the restart

    private mutating func prepare(_ cluster: ClusterView, timing: RolloutTiming, at now: Instant) {
        let node = cluster.view.node
        if let plan = cluster.records.plan, plan.id != own.plan {
            enter(.idle, at: now)
            (own.plan, backoff, fetched) = (plan.id, TaskBackoff(), nil)
        }
        guard own.phase != .failed else { return }
        guard let plan = cluster.activePlan, let target = plan.target(for: own.system) else {
            return enter(.idle, at: now)
        }
        if let bundle = plan.bundle, installed == bundle.digest, own.system?.other != target {
            installed = nil
            let error = "The other slot doesn't have version \(target) after the installation."
            backoff.fail(.install(bundle), error: error, firstDelay: timing.retryDelay, at: now)
        }
        if backoff.isWaiting(at: now) {
            enter(.delayed, at: now)
            own.problem = backoff.error
            return
        }
        guard fetched == plan.bundle?.digest else { return enter(.fetching, at: now) }

        let isInstalled = plan.isRollback || installed == plan.bundle?.digest
        let others = cluster.awaitedNodes.filter { $0 != node }
        // Of two concurrent claims, the one with the turn stays, and waits until the other is withdrawn.
        let hasTurn = cluster.turn == node && !others.contains { cluster.records[$0]?.phase.isInTrial == true }
        let mayLeave = hasTurn && cluster.obstacle(for: node, in: plan) == nil
        if own.phase == .installing, hasTurn, !isInstalled { return }
        guard mayLeave else { return enter(.ready, at: now) }

        let trial = Trial(
            version: target, isRollback: plan.isRollback, referee: Self.referee(for: plan, cluster),
            healthyApps: cluster.view.healthyApps)
        switch own.phase {
        case .draining:
            isAcknowledged = isAcknowledged || others.isEmpty && isKnownToPeers(cluster)
            guard isAcknowledged, !wantsDrain(cluster) || isDrained(cluster, timing: timing, at: now) else { return }
            enter(isInstalled ? .restarting : .installing, at: now)
        case .installing:
            enter(.restarting, at: now)
        case .restarting:
            // A judge that has appeared since must not be missed. One that is gone still leaves its requirement.
            guard own.trial?.referee.rawValue ?? .max > trial.referee.rawValue else {
                isAcknowledged =
                    others.isEmpty && isKnownToPeers(cluster) && isDrained(cluster, timing: timing, at: now)
                return
            }
        default:
            guard others.isEmpty, cluster.view.isSynced else { return enter(.ready, at: now) }
            enter(.draining, at: now)
        }
        own.trial = trial
    }

    /// The neighbours don't judge a rollback, because they run the version that the owner distrusts.
    private static func referee(for plan: UpdatePlan, _ cluster: ClusterView) -> Trial.Referee {
        if !plan.isRollback, !cluster.judges(of: cluster.view.node).isEmpty { return .neighbours }
        return cluster.hasLivePeer ? .itselfWithPeers : .itself
    }

    // MARK: - After the restart

    /// Takes charge of a trial of the plan's version whose record was lost. Other trials were started by hand.
    private mutating func adoptTrial(_ cluster: ClusterView, at now: Instant) {
        guard !own.phase.isOut, let system = own.system, system.isTrial, let plan = cluster.records.plan,
            plan.version == (plan.isRollback ? system.other : system.version)
        else { return }
        let hadPeers = plan.voters.contains { $0 != cluster.view.node }
        enter(.checking, at: now)
        own.plan = plan.id
        own.trial = Trial(
            version: system.version, isRollback: plan.isRollback,
            referee: hadPeers ? .neighbours : Self.referee(for: plan, cluster), healthyApps: [])
    }

    private mutating func runTrial(
        _ cluster: ClusterView, timing: RolloutTiming, at now: Instant, into actions: inout RolloutActions
    ) {
        guard let trial = own.trial, own.system?.isTrial == true else { return enter(.idle, at: now) }
        let node = cluster.view.node
        let verdicts = cluster.records.verdicts(on: node, in: own.plan)
        if own.phase != .reverting {
            let isBlocked = !trial.isRollback && cluster.records.block(of: trial.version) != nil
            if let reason = verdicts.first(where: \.outcome.isFailure)?.reason ?? timeout(cluster, timing, at: now) {
                fail(reason, as: .reverting, cluster, at: now, into: &actions)
            } else if isBlocked || cluster.records.cancelledPlan == own.plan {
                enter(.reverting, at: now)
            }
        }
        guard own.phase != .reverting else {
            let isReady = isKnownToPeers(cluster) && isDrained(cluster, timing: timing, at: now)
            isAcknowledged = isAcknowledged || isReady || phaseStart.duration(to: now) >= timing.drainTimeout
            if isAcknowledged { actions.task = .revert }
            return
        }
        // A judge whose own app is down approves a broken one, so the doubt of another judge counts more.
        let (current, judges) = (verdicts.filter { $0.starts == trial.starts }, cluster.judges(of: node))
        let isDoubted = current.contains { $0.outcome == .doubted && judges.contains($0.judge) }
        let approvals = isDoubted ? [] : current.map(\.outcome).filter { $0 != .doubted }
        let isFit = cluster.isHealthy(node) && (trial.referee == .itself || cluster.hasLivePeer)
        if own.phase == .checking {
            if isFit, !approvals.isEmpty { enter(.soaking, at: now) }
        } else {
            isAcknowledged = isAcknowledged || isFit && approvals.contains(.soaked) && isKnownToPeers(cluster)
            if isAcknowledged { actions.task = .confirm }
        }
    }

    /// Returns why the trial has run out of time; nil if it hasn't.
    private func timeout(_ cluster: ClusterView, _ timing: RolloutTiming, at now: Instant) -> String? {
        let isLate = cluster.view.trialEndsAt.map { now.duration(to: $0) <= Self.deadlineMargin } ?? false
        guard isLate || own.phase == .checking && phaseStart.duration(to: now) >= timing.checkTimeout else {
            return nil
        }
        let name = cluster.name(of: cluster.view.node)
        if backoff.task == .confirm { return "\(name) couldn't confirm the system: \(backoff.error)" }
        if own.trial?.referee != .itself, !cluster.hasLivePeer { return "\(name) couldn't reach any other node." }
        if !cluster.isHealthy(cluster.view.node) { return "\(name) couldn't serve the site." }
        return "\(name) didn't pass its checks in time."
    }

    private mutating func fail(
        _ reason: String, as phase: NodeUpdate.Phase, _ cluster: ClusterView, at now: Instant,
        into actions: inout RolloutActions
    ) {
        if let trial = own.trial { cluster.block(trial, of: own.plan, reason: reason, into: &actions.changes) }
        enter(phase, at: now)
        (own.problem, backoff) = (reason.clipped(), TaskBackoff())
    }
}
