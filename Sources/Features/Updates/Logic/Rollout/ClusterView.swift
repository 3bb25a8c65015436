internal import Wire

/// A view with its decoded records, and the rules that node, coordinator, commands and status share.
struct ClusterView {
    /// Why a node that has the bundle may not leave service.
    enum Obstacle {
        /// Its trial would fail whatever the version is like.
        case unhealthy
        case lastInService
        /// Another part of a split may be trying the version.
        case noQuorum
    }

    private static let maxJudgeCount = 3

    let view: RolloutView
    let records: UpdateRecords

    init(_ view: RolloutView, _ records: UpdateRecords) { (self.view, self.records) = (view, records) }
    init(_ view: RolloutView) { self.init(view, UpdateRecords(view.records)) }

    // MARK: - Members

    func member(_ node: NodeID) -> RolloutMember? { view.members.first { $0.id == node } }
    func name(of node: NodeID) -> String { member(node)?.name ?? node.short }
    func isAlive(_ node: NodeID) -> Bool { member(node)?.presence == .alive }
    func isPresent(_ node: NodeID) -> Bool { member(node)?.presence ?? .gone != .gone }
    func isHealthy(_ node: NodeID) -> Bool { member(node)?.isHealthy == true }
    func hasStandIn(_ node: NodeID) -> Bool { view.members.contains { $0.id != node && $0.isInService } }
    var hasLivePeer: Bool { view.members.contains { $0.id != view.node && $0.presence == .alive } }

    /// The node that hands out turns: the worker, or the first live node if the worker's program is too old.
    var coordinator: NodeID? {
        if let worker = view.worker, records[worker] != nil { return worker }
        return records.nodes.first { isAlive($0.id) }?.id
    }

    /// Returns the neighbours that judge a node.
    func judges(of node: NodeID) -> [NodeID] {
        let able = records.nodes.filter {
            $0.id != node && isAlive($0.id) && isHealthy($0.id) && !$0.update.phase.isInTrial
        }
        return able.prefix(Self.maxJudgeCount).map(\.id)
    }

    // MARK: - The plan

    /// The plan, unless it was cancelled or has failed.
    var activePlan: UpdatePlan? {
        records.plan.flatMap { records.cancelledPlan != $0.id && failure(of: $0) == nil ? $0 : nil }
    }

    /// Returns why a plan has stopped; nil if it hasn't failed.
    func failure(of plan: UpdatePlan) -> String? {
        if !plan.isRollback, let block = records.block(of: plan.version) { return block.reason }
        return records.verdicts.first { $0.plan == plan.id && $0.outcome.isFailure }?.reason
            ?? records.nodes.first { $0.update.plan == plan.id && $0.update.hasFailed }?.update.problem
    }

    /// The node whose turn it is.
    var turn: NodeID? { records.turn?.plan == records.plan?.id ? records.turn?.node : nil }

    /// Whether the other nodes have to wait for this one. A node that disappears before its restart can't restart
    /// without a quorum, so only a trial is waited for.
    func isAwaited(_ node: NodeID) -> Bool {
        guard let update = records[node] else { return false }
        if isPresent(node) { return update.phase.isOut || update.system?.isTrial == true }
        return update.phase.isInTrial && !records.verdicts(on: node, in: update.plan).contains { $0.outcome == .lost }
    }

    var awaitedNodes: [NodeID] { records.nodes.map(\.id).filter(isAwaited) }

    func obstacle(for node: NodeID, in plan: UpdatePlan) -> Obstacle? {
        guard hasQuorum(for: plan) else { return .noQuorum }
        guard records.planWithDowntime != plan.id else { return nil }
        if plan.isRollback, !isHealthy(node) { return nil }
        guard hasStandIn(node) else { return .lastInService }
        return isHealthy(node) ? nil : .unhealthy
    }

    /// Until a node runs the version for good, more than half of the voters must be alive, or half with the first one.
    /// Two such sets overlap, so the second node to try a version always knows about the first.
    private func hasQuorum(for plan: UpdatePlan) -> Bool {
        let votes = 2 * plan.voters.count(where: isAlive)
        return votes > plan.voters.count || votes == plan.voters.count && plan.voters.first.map(isAlive) ?? true
            || isConfirmedSomewhere(plan.version)
    }

    func isConfirmedSomewhere(_ version: SystemVersion) -> Bool {
        records.nodes.contains { $0.update.system?.version == version && $0.update.system?.isTrial == false }
    }

    /// Blocks the version of a failed trial, unless it was a rollback or the owner has retried it since.
    func block(_ trial: Trial, of plan: UInt64, reason: String, into changes: inout RecordChanges) {
        let isRetried = records.plan.map { $0.isRetry && $0.id != plan && $0.version == trial.version } ?? false
        if !trial.isRollback, !isRetried {
            changes.block(BlockedVersion(trial.version, cause: .failed, reason: reason))
        }
    }
}
