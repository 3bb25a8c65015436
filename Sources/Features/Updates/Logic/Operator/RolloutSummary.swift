public import Wire

/// The state of updates for status output, the dashboard and alerts. Its texts may contain names and paths.
public struct RolloutSummary: Hashable, Sendable {
    /// The state of the plan.
    public enum State: String, CaseIterable, Sendable {
        /// There has never been a plan.
        case idle
        /// A node is at work.
        case running
        /// No node can go on for now.
        case waiting
        /// No node can go on until the owner allows downtime.
        case needsConsent = "needs_consent"
        /// All nodes that are present are done. The others catch up.
        case finished
        /// The owner has stopped the plan.
        case cancelled
        /// A failure has stopped the plan.
        case failed
    }

    /// What one node is doing.
    public enum Step: String, CaseIterable, Sendable {
        /// The plan has nothing for it to do, or has stopped.
        case idle
        /// It isn't a card, has other hardware or an older program, or has no system to go back to.
        case skipped
        /// It is off, and catches up when it returns.
        case off
        /// It gets and checks the bundle.
        case fetching
        /// A step has failed, and it tries again later.
        case delayed
        /// It waits for its turn.
        case waiting
        /// It hands its visitors to the other nodes.
        case draining
        /// It writes the other slot.
        case installing
        /// It starts the other slot.
        case restarting
        /// It is being judged, without visitors.
        case checking
        /// It has visitors, and is still being judged.
        case soaking
        /// It goes back to the confirmed system.
        case reverting
        /// It has done what the plan asks for.
        case done
        /// Its trial has failed.
        case failed
    }

    /// One member.
    public struct Node: Hashable, Sendable {
        /// Its ID.
        public let id: NodeID
        /// Its name.
        public let name: String
        /// Its slots; nil if it isn't a card, or hasn't reported them.
        public let system: SlotStatus?
        /// What it is doing.
        public let step: Step
        /// The progress of `fetching` and `installing`.
        public let percent: Int?
        /// Why it waits, is skipped, is delayed or has failed, as a sentence.
        public let detail: String?
    }

    /// The state of the plan.
    public let state: State
    /// The owner's last order.
    public let plan: UpdatePlan?
    /// Why the plan waits or has failed, in sentences. With the state `failed`, it is the text for the alert.
    public let reason: String?
    /// The members, by name.
    public let nodes: [Node]
    /// The blocked versions, the newest first.
    public let blocked: [BlockedVersion]
    /// The names of the running cards for each version, if the versions differ and no plan is going to change that.
    public let mixedVersions: [SystemVersion: [String]]

    /// Describes a view. It reads `members`, `records` and `homes`, and `system` for a node without a record.
    public init(_ view: RolloutView) {
        let cluster = ClusterView(view)
        (plan, blocked) = (cluster.records.plan, cluster.records.blocked)
        nodes = view.members.sorted { ($0.name, $0.id) < ($1.name, $1.id) }.map { member in
            let update = cluster.records[member.id] ?? (member.id == view.node ? NodeUpdate(system: view.system) : nil)
            let (step, detail) = Self.step(of: member, update, cluster)
            return Node(
                id: member.id, name: member.name, system: update?.system, step: step,
                percent: step == .fetching || step == .installing ? Int(update?.percent ?? 0) : nil, detail: detail)
        }
        (state, reason) = Self.state(of: nodes, cluster)
        let isActive = [.running, .waiting, .needsConsent].contains(state)
        mixedVersions = isActive ? [:] : Self.mixedVersions(of: nodes, cluster)
    }

    private static func mixedVersions(of nodes: [Node], _ cluster: ClusterView) -> [SystemVersion: [String]] {
        var names: [SystemVersion: [String]] = [:]
        for node in nodes where cluster.isPresent(node.id) {
            if let system = node.system, !system.isTrial { names[system.version, default: []].append(node.name) }
        }
        return names.count > 1 ? names : [:]
    }

    private static func state(of nodes: [Node], _ cluster: ClusterView) -> (State, String?) {
        guard let plan = cluster.records.plan else { return (.idle, nil) }
        if let failure = cluster.failure(of: plan) { return (.failed, failure) }
        if cluster.records.cancelledPlan == plan.id { return (.cancelled, nil) }
        if !cluster.awaitedNodes.isEmpty { return (.running, nil) }
        let pending = nodes.filter { $0.step == .waiting || $0.step == .fetching }
            .map { (node: $0, obstacle: cluster.obstacle(for: $0.id, in: plan)) }
        if pending.contains(where: { $0.obstacle == nil }) {
            guard let homes = cluster.view.homes, homes.own.activity == .requesting else { return (.running, nil) }
            let other = homes.ahead.first.map { "\"\($0.name)\" updates first." }
            return (.waiting, other ?? "This home checks that no other home is updating.")
        }
        if let (node, obstacle) = pending.first {
            return (obstacle == .lastInService ? .needsConsent : .waiting, obstacle?.explanation(for: node.name))
        }
        guard let node = nodes.first(where: { $0.step == .delayed }) else { return (.finished, nil) }
        return (.waiting, "\(node.name) will try again. \(node.detail ?? "")")
    }

    private static func step(of member: RolloutMember, _ update: NodeUpdate?, _ cluster: ClusterView) -> (Step, String?)
    {
        guard let update else {
            return member.presence == .gone ? (.off, nil) : (.skipped, "It isn't a card, or its program is too old.")
        }
        guard let system = update.system else { return (.skipped, "It isn't a card.") }
        guard let plan = cluster.records.plan else { return (.idle, nil) }
        let problem = update.problem.isEmpty ? nil : update.problem
        if cluster.isAwaited(member.id) {
            switch update.phase {
            case .draining: return (.draining, nil)
            case .installing: return (.installing, nil)
            case .reverting: return (.reverting, problem)
            case _ where member.presence == .gone: return (.restarting, nil)
            case .restarting: return (.restarting, nil)
            case .soaking: return (.soaking, nil)
            default: return (.checking, nil)
            }
        }
        if update.plan == plan.id, update.hasFailed { return (.failed, problem) }
        if update.phase.isInTrial {
            let verdict = cluster.records.verdicts(on: member.id, in: update.plan).first(where: \.outcome.isFailure)
            return (.failed, verdict?.reason)
        }
        guard plan.target(for: system) != nil else {
            if plan.isRollback ? system.version != plan.version : system.version >= plan.version { return (.done, nil) }
            return (.skipped, plan.isRollback ? "It has no earlier system." : "The update is for other hardware.")
        }
        guard cluster.activePlan != nil else { return (.idle, nil) }
        guard member.presence != .gone else { return (.off, nil) }
        guard update.plan == plan.id else { return (plan.isRollback ? .waiting : .fetching, nil) }
        if update.phase == .fetching { return (.fetching, nil) }
        if update.phase == .delayed { return (.delayed, problem) }
        // An obstacle during the turn of another node ends with that turn.
        guard cluster.awaitedNodes.isEmpty else { return (.waiting, nil) }
        return (.waiting, cluster.obstacle(for: member.id, in: plan)?.explanation(for: member.name))
    }
}

extension ClusterView.Obstacle {
    fileprivate func explanation(for name: String) -> String {
        switch self {
        case .unhealthy: "\(name) can't serve the site, so its new system couldn't be checked."
        case .lastInService: "No other node can serve the site, so it would be down while \(name) restarts."
        case .noQuorum: "Too many nodes have gone since the update began. Bring them back, or start it again."
        }
    }
}
