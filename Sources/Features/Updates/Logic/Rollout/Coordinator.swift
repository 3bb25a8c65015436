internal import ClusterState
internal import Wire

/// Hands out turns, gives up on lost nodes, and takes turns with the linked homes.
///
/// Every node runs its timers, but only ``ClusterView/coordinator`` writes. A turn only invites a node, which checks
/// all conditions itself. So two coordinators do no harm.
struct Coordinator: Sendable {
    private var goneSince: [NodeID: Instant] = [:]
    private var unreachableSince: [UInt64: Instant] = [:]
    /// Since when this home has been requesting or running with no other home ahead of it.
    private var firstInLineSince: Instant?

    mutating func step(
        _ cluster: ClusterView, timing: RolloutTiming, at now: Instant, into actions: inout RolloutActions
    ) {
        let awaited = cluster.awaitedNodes
        goneSince = Self.track(awaited.filter { !cluster.isPresent($0) }, since: goneSince, at: now)
        let ahead = cluster.view.homes?.ahead ?? []
        unreachableSince = Self.track(ahead.filter { !$0.isReachable }.map(\.id), since: unreachableSince, at: now)
        let hasTimedOut = { (since: Instant?) in since.map { $0.duration(to: now) >= timing.absenceTimeout } ?? false }
        let isFirstInLine = ahead.allSatisfy { hasTimedOut(unreachableSince[$0.id]) }
        let isInLine = cluster.view.homes?.own.activity ?? .idle != .idle
        firstInLineSince = isFirstInLine && isInLine ? firstInLineSince ?? now : nil

        guard cluster.view.isSynced, cluster.coordinator == cluster.view.node else { return }
        var candidates = Self.candidates(cluster)
        if candidates.isEmpty, awaited.isEmpty, let changes = Self.followOtherHomes(cluster) {
            return actions.changes.append(changes)
        }
        guard let plan = cluster.records.plan else { return }
        if let consent = Self.unattendedConsent(to: plan, cluster) { actions.changes.append(consent) }
        for node in awaited where hasTimedOut(goneSince[node]) {
            Self.giveUp(on: node, cluster, into: &actions.changes)
        }
        if let homes = cluster.view.homes {
            let lost = ahead.filter { hasTimedOut(unreachableSince[$0.id]) }
            if !candidates.isEmpty, let block = Self.foreignBlock(of: plan, in: homes, lost: lost) {
                actions.changes.block(block)
                candidates = []
            }
            let mayRun = firstInLineSince.map { $0.duration(to: now) >= timing.homeDelay } ?? false
            // Without a quorum, a node that is gone may be in a trial that this node has never heard of.
            let mayBeInTrial =
                homes.own.activity == .running && cluster.activePlan != nil
                && cluster.obstacle(for: cluster.view.node, in: plan) == .noQuorum
            var report = HomeReport()
            if !awaited.isEmpty || mayBeInTrial || mayRun && (!candidates.isEmpty || Self.isAnyFetching(cluster)) {
                (report.activity, report.installing) = (.running, plan.bundle?.version)
            } else if !candidates.isEmpty {
                report.activity = .requesting
            } else if cluster.isConfirmedSomewhere(plan.version) {
                report.finished = cluster.activePlan?.bundle
            }
            report.blocked = Array(
                cluster.records.blocked.filter { $0.cause != .otherHome }.prefix(HomeReport.maxBlockCount))
            if report != homes.own { actions.homeReport = report }
            if !mayRun || homes.own.activity != .running { candidates = [] }
        }
        if let holder = cluster.turn, awaited.contains(holder) || awaited.isEmpty && candidates.contains(holder) {
            return
        }
        let next = awaited.isEmpty ? candidates.first : nil
        if next != cluster.turn { actions.changes.write(UpdateTurn(plan: plan.id, node: next), to: UpdateTurn.key) }
    }

    private static func track<ID>(_ ids: [ID], since: [ID: Instant], at now: Instant) -> [ID: Instant] {
        Dictionary(ids.map { ($0, since[$0] ?? now) }) { first, _ in first }
    }

    /// Returns the nodes that could take a turn now. Unhealthy ones come last, because their trial says the least about
    /// the version. Before them comes this node, so that the worker's role moves only once.
    private static func candidates(_ cluster: ClusterView) -> [NodeID] {
        guard let plan = cluster.activePlan else { return [] }
        let ready = cluster.records.nodes.filter { id, update in
            update.phase == .ready && update.plan == plan.id && cluster.isAlive(id)
                && cluster.obstacle(for: id, in: plan) == nil
        }
        let rank = { (node: NodeID) in (cluster.isHealthy(node) ? 0 : 1, node == cluster.view.node ? 1 : 0, node) }
        return ready.map(\.id).sorted { rank($0) < rank($1) }
    }

    private static func isAnyFetching(_ cluster: ClusterView) -> Bool {
        cluster.records.nodes.contains { $0.update.phase == .fetching && cluster.isAlive($0.id) }
    }

    /// Returns the start of an update that another home has finished, if it is newer than this home's plan.
    private static func followOtherHomes(_ cluster: ClusterView) -> RecordChanges? {
        let others = cluster.view.homes?.others ?? []
        let blocked = others.flatMap(\.report.blocked).map(\.version)
        for bundle in others.filter(\.isReachable).compactMap(\.report.finished).sorted(by: { $0.version > $1.version })
        where !blocked.contains(bundle.version) && cluster.records.plan.map({ $0.version < bundle.version }) ?? true {
            let id = followedPlanID(for: bundle)
            let changes = try? UpdateCommands(cluster).update(to: bundle, id: id, allowsDowntime: false, retries: false)
            if let changes { return changes.unattended }
        }
        return nil
    }

    private static func followedPlanID(for bundle: UpdateBundle) -> UInt64 { Checksum64.of(bundle.digest.utf8) }

    /// Allows the downtime of a single node that follows another home. `[update] install` is the owner's consent.
    private static func unattendedConsent(to plan: UpdatePlan, _ cluster: ClusterView) -> RecordChanges? {
        guard cluster.view.mayInstallUnattended, cluster.view.members.count == 1,
            plan.id == plan.bundle.map(followedPlanID), cluster.records.planWithDowntime != plan.id
        else { return nil }
        return try? UpdateCommands(cluster).allowDowntime()
    }

    /// Returns a block if another home has blocked the plan's version, or was lost while it installed it.
    private static func foreignBlock(of plan: UpdatePlan, in homes: HomeReports, lost: [HomeReports.Other])
        -> BlockedVersion?
    {
        guard !plan.isRollback, !plan.isRetry else { return nil }
        let reported = homes.others.flatMap { home in
            home.report.blocked.filter { $0.version == plan.version }.map {
                "In \"\(home.name)\": \($0.reason)"
            }
        }
        let suspected = lost.filter { $0.report.installing == plan.version }
            .map { "\"\($0.name)\" went offline while it installed this version." }
        return (reported + suspected).first.map { BlockedVersion(plan.version, cause: .otherHome, reason: $0) }
    }

    private static func giveUp(on node: NodeID, _ cluster: ClusterView, into changes: inout RecordChanges) {
        guard let update = cluster.records[node], let probe = Probe(node, update) else { return }
        let reason = "\(cluster.name(of: node)) didn't come back after its restart. Unplug it and plug it in again."
        let verdict = Verdict(on: probe, by: cluster.view.node, .lost, reason: reason)
        changes.write(verdict, to: verdict.key)
        cluster.block(probe.trial, of: probe.plan, reason: reason, into: &changes)
    }
}
