internal import Membership
internal import Wire

/// What was last gossiped and logged about this node's keys, so that only changes are reported.
struct KeyChangeTracker: Sendable {
    /// Whether members or keys have changed since the last `reconcileKeys`.
    var isStale = false
    /// The key summary last gossiped to members.
    var lastGossiped: MemberKeyState
    /// The key whose activation was last logged.
    var lastLoggedActiveKey: ClusterKey
    /// Whether a failure to store the keys has been logged.
    var hasLoggedStoreFailure = false

    /// Creates a state in which the current keys count as already reported.
    init(_ keys: KeyRotation) { (lastGossiped, lastLoggedActiveKey) = (keys.summary, keys.ring.newest.key) }
}
