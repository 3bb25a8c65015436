internal import Membership
internal import Wire

/// What of this node's keys others know, so that they are told what is new.
struct KeyNotificationState: Sendable {
    /// Whether members or keys have changed since conclusions were drawn from them.
    var isStale = false
    /// What the members were told last.
    var lastGossiped: MemberKeyState
    /// With which key people were told last that all is sealed.
    var lastLoggedActiveKey: ClusterKey
    /// Whether people were told that keys can't be kept on the disk.
    var hasLoggedStoreFailure = false

    /// Nothing is new of these keys.
    init(_ keys: KeyRotation) { (lastGossiped, lastLoggedActiveKey) = (keys.summary, keys.ring.newest.key) }
}
