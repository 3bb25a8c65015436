/// Slow work for the daemon. It reports the end with ``Rollout/taskEnded(_:error:at:)``.
public enum RolloutTask: Hashable, Sendable {
    /// Get the bundle from another node unless it is stored, and have the root helper `check` it.
    case fetch(UpdateBundle)
    /// The root helper's `install`.
    case install(UpdateBundle)
    /// The root helper's `try`.
    case restart
    /// The root helper's `confirm`.
    case confirm
    /// The root helper's `revert`.
    case revert
}

/// The state that the daemon should be in. Each step returns all of it.
public struct RolloutActions: Sendable {
    /// Records to write.
    public internal(set) var changes = RecordChanges()
    /// The task that should be running. Start it when this value changes, and cancel the one before.
    public internal(set) var task: RolloutTask?
    /// Whether the update needs this node drained. It is independent of the owner's drain.
    public internal(set) var isDrained = false
    /// Whether the lights should say "updating, don't unplug".
    public internal(set) var isUpdating = false
    /// The nodes to sample every few seconds, for ``Rollout/report(_:for:at:)``.
    public internal(set) var probes: [Probe] = []
    /// A new report for the linked homes; nil if it is unchanged, or if another node writes it.
    public internal(set) var homeReport: HomeReport?
    /// The bundle to keep, for this node and for those that catch up later.
    public internal(set) var keptBundle: UpdateBundle?
}

/// The rollout's timeouts.
public struct RolloutTiming: Hashable, Sendable {
    /// How long a node must serve visitors without trouble before it confirms. The root helper's deadline must allow
    /// for the start, `checkTimeout` and this.
    public var soak = Duration.seconds(120)
    /// How long a node waits for its drain to finish, and before a revert also for its peers to learn why.
    public var drainTimeout = Duration.seconds(60)
    /// How long a new system may wait for its first approval.
    public var checkTimeout = Duration.seconds(300)
    /// How long pages and apps may be unavailable after the start of a new system.
    public var startupGrace = Duration.seconds(180)
    /// How long they may be unavailable once the node has visitors.
    public var outageLimit = Duration.seconds(20)
    /// How long a node in a trial, or an updating home, may be gone before nobody waits for it. It must be longer than
    /// the root helper's deadline and two starts.
    public var absenceTimeout = Duration.seconds(1800)
    /// How long a home listens for the other homes before its first node leaves.
    public var homeDelay = Duration.seconds(30)
    /// The first backoff after a failed task. It triples with each failure.
    public var retryDelay = Duration.seconds(10)

    /// Creates the default timeouts.
    public init() {}
}
