internal import ClusterState
internal import Wire

/// Why a command changed nothing.
public enum UpdateRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// The version is blocked, and the owner hasn't asked to retry it.
    case blocked(BlockedVersion)
    /// The node with this name is out of service for another plan.
    case busy(node: String)
    /// No card has this hardware and an older system.
    case nothingToUpdate(SystemVersion)
    /// No card that runs the newest version has an older system in its other slot.
    case nothingToRollBack
    /// A card would run this version, which doesn't know closed pages. `note` says which pages are closed.
    case closedPages(SystemVersion, note: String)
    /// There is no plan with work left.
    case nothingRunning

    /// What happened, for the owner. The caller adds the command or the button that helps.
    public var description: String {
        switch self {
        case .blocked(let block): "Version \(block.version) is blocked. \(block.reason)"
        case .busy(let node): "\(node) is in the middle of an update. Wait until it is back, or cancel the update."
        case .nothingToUpdate(let version): "No card needs version \(version). Nothing has changed."
        case .nothingToRollBack:
            "No card with the newest version has an earlier system to go back to. Nothing has changed."
        case .closedPages(let version, let note):
            "Nothing has changed, because version \(version) may show closed pages. \(note)."
        case .nothingRunning: "No update is running."
        }
    }
}

/// Turns the owner's commands into record changes. They work on any node.
public struct UpdateCommands {
    /// The first version that keeps once-private pages closed. It precedes every tagged release.
    private static let firstWithClosedPages = SystemVersion("0.1.0~git20270102050320")

    private let cluster: ClusterView

    /// Creates the commands for the present view.
    public init(_ view: RolloutView) { self.init(ClusterView(view)) }

    init(_ cluster: ClusterView) { self.cluster = cluster }

    /// Returns the block of a version, which a daily check must not offer; nil if it isn't blocked.
    public func block(of version: SystemVersion) -> BlockedVersion? { cluster.records.block(of: version) }

    /// Starts an update, and replaces the previous plan.
    /// - Parameters:
    ///   - bundle: A bundle that this node has stored and checked.
    ///   - id: A random number.
    ///   - allowsDowntime: Whether the last node in service may restart, and unhealthy nodes may try the version.
    ///   - retries: Whether to lift a block of this version.
    public func update(to bundle: UpdateBundle, id: UInt64, allowsDowntime: Bool, retries: Bool)
        throws(UpdateRefusal) -> RecordChanges
    {
        var changes = RecordChanges()
        if let block = block(of: bundle.version) {
            guard retries else { throw .blocked(block) }
            changes.write(nil, to: block.key)
        }
        if let node = cluster.awaitedNodes.first(where: cluster.isPresent) { throw .busy(node: cluster.name(of: node)) }
        let voters = cluster.view.members.filter { $0.presence == .alive }.map(\.id)
        let plan = UpdatePlan(id: id, installing: bundle, isRetry: retries, voters: voters)
        guard systems.contains(where: { plan.target(for: $0) != nil }) else { throw .nothingToUpdate(bundle.version) }
        start(plan, allowsDowntime: allowsDowntime, into: &changes)
        return changes
    }

    /// Blocks the newest version that a card runs, and has its cards start their other slot, one by one.
    ///
    /// It also ends an update that is running.
    /// - Parameters:
    ///   - id: A random number.
    ///   - allowsDowntime: Whether the last node in service may restart.
    ///   - closedPages: Describes the live pages that must stay closed; nil if there are none.
    public func rollback(id: UInt64, allowsDowntime: Bool, closedPages: String? = nil) throws(UpdateRefusal)
        -> RecordChanges
    {
        // A node that is restarting has not reported its new version yet.
        let starting = cluster.awaitedNodes.compactMap { cluster.records[$0] }.filter(\.phase.isInTrial)
            .compactMap(\.trial).filter { !$0.isRollback }.map(\.version)
        guard let version = (systems.map(\.version) + starting).max(),
            starting.contains(version) || systems.contains(where: { $0.version == version && $0.fallback != nil })
        else { throw .nothingToRollBack }
        let oldest = systems.compactMap { $0.version == version ? $0.fallback : $0.version }.min()
        if let closedPages, let oldest, let first = Self.firstWithClosedPages, oldest < first {
            throw .closedPages(oldest, note: closedPages)
        }
        var changes = RecordChanges()
        start(UpdatePlan(id: id, leaving: version), allowsDowntime: allowsDowntime, into: &changes)
        changes.block(BlockedVersion(version, cause: .rolledBack, reason: "It was rolled back."))
        return changes
    }

    /// Stops the plan. A node in a trial goes back, confirmed nodes stay as they are, and nothing is blocked.
    ///
    /// A rollback that no node has begun also loses its block.
    public func cancel() throws(UpdateRefusal) -> RecordChanges {
        var changes = try mark(PlanMark.cancelled)
        if let plan = cluster.records.plan, let block = block(of: plan.version), block.cause == .rolledBack,
            cluster.awaitedNodes.isEmpty, !systems.contains(where: { $0.other == plan.version })
        {
            changes.write(nil, to: block.key)
        }
        return changes
    }

    /// Lets the running plan restart the last node in service, and try unhealthy nodes.
    public func allowDowntime() throws(UpdateRefusal) -> RecordChanges { try mark(PlanMark.downtimeAllowed) }

    /// The slots of all members that are cards.
    private var systems: [SlotStatus] {
        cluster.view.members.compactMap {
            $0.id == cluster.view.node ? cluster.view.system : cluster.records[$0.id]?.system
        }
    }

    private func mark(_ key: RecordKey<PlanMark>) throws(UpdateRefusal) -> RecordChanges {
        guard let plan = cluster.activePlan,
            !cluster.awaitedNodes.isEmpty || systems.contains(where: { plan.target(for: $0) != nil })
        else { throw .nothingRunning }
        var changes = RecordChanges()
        changes.write(PlanMark(plan: plan.id), to: key)
        return changes
    }

    /// Writes a plan, and removes the records that earlier ones have left.
    private func start(_ plan: UpdatePlan, allowsDowntime: Bool, into changes: inout RecordChanges) {
        if allowsDowntime { changes.write(PlanMark(plan: plan.id), to: PlanMark.downtimeAllowed) }
        changes.write(plan, to: UpdatePlan.key)
        let records = cluster.records
        let removed = records.nodes.map(\.id).filter { cluster.member($0) == nil && !cluster.isAwaited($0) }
        for node in removed { changes.write(nil, to: NodeUpdate.key(node)) }
        for verdict in records.verdicts {
            let isNeeded = records[verdict.subject]?.phase.isInTrial == true && !removed.contains(verdict.subject)
            if !isNeeded { changes.write(nil, to: verdict.key) }
        }
        for block in records.blocked.dropFirst(BlockedVersion.maxCount) { changes.write(nil, to: block.key) }
    }
}
