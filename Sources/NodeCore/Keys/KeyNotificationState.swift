internal import Membership
internal import Wire

/// What of this node's keys others know, so that they are told what is new.
struct KeyNews: Sendable {
    /// Whether members or keys have changed since conclusions were drawn from them.
    var isStale = false
    /// What the members were told last.
    var toldHeld: HeldKeys
    /// With which key people were told last that all is sealed.
    var toldToSeal: ClusterKey
    /// Whether people were told that keys can't be kept on the disk.
    var hasToldOfDisk = false

    /// Nothing is new of these keys.
    init(_ keys: KeyRotation) { (toldHeld, toldToSeal) = (keys.held, keys.ring.newest.key) }
}
