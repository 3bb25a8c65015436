internal import ClusterState
public import Wire

/// One node's part in updates: it updates itself, judges its neighbours, and hands out turns if it is the worker.
///
/// Every node runs one for the life of its daemon, also if it isn't a card. It is level-triggered: call
/// ``step(_:at:)`` after every change of the view, after the other two methods, and at least once a second while
/// ``needsTicks`` is true. The first view must have the records from disk and the root helper's status.
public struct Rollout: Sendable {
    /// The timeouts. They may change at any time.
    public var timing: RolloutTiming
    /// Whether a timer may be running. Otherwise only a change of the view can change the actions.
    public private(set) var needsTicks = false

    private var records = UpdateRecords(SharedRecords())
    private var updater: NodeUpdater?
    private var judge = Judge()
    private var coordinator = Coordinator()

    /// Creates the state of a daemon that has just started.
    public init(timing: RolloutTiming = RolloutTiming()) { self.timing = timing }

    /// Returns what the daemon should be doing now.
    public mutating func step(_ view: RolloutView, at now: Instant) -> RolloutActions {
        if records.digest != view.records.digest { records = UpdateRecords(view.records) }
        let cluster = ClusterView(view, records)
        var actions = RolloutActions()
        var updater = updater ?? NodeUpdater(recoveringIn: cluster, at: now, into: &actions)
        updater.step(cluster, timing: timing, at: now, into: &actions)
        self.updater = updater
        judge.step(cluster, into: &actions)
        coordinator.step(cluster, timing: timing, at: now, into: &actions)
        actions.keptBundle = records.plan?.bundle
        needsTicks =
            updater.isActive || view.homes?.own.activity ?? .idle != .idle
            || records.nodes.contains {
                cluster.isAwaited($0.id) || $0.update.phase == .ready && cluster.isAlive($0.id)
            }
        return actions
    }

    /// Reports the end of a task that wasn't cancelled. The next view must have a status from after that end.
    /// - Parameters:
    ///   - task: The task.
    ///   - error: Why it failed, for the owner; nil if it succeeded.
    ///   - now: The time.
    public mutating func taskEnded(_ task: RolloutTask, error: String?, at now: Instant) {
        updater?.taskEnded(task, error: error, timing: timing, at: now)
    }

    /// Reports one result of ``Probe/compare(_:before:after:)``.
    public mutating func report(_ finding: Finding, for probe: Probe, at now: Instant) {
        judge.report(finding, for: probe, timing: timing, at: now)
    }
}
