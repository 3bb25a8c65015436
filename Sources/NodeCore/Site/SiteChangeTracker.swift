/// Change tracking between site replication and gossip, so that only changes are passed on.
struct SiteChangeTracker: Sendable {
    /// Whether the members or the leader have changed since `SiteReplication` was last updated.
    var isStale = true
    /// Whether the last gossip said that this node serves the site.
    var lastGossipedOpen = false
    /// Whether this node cannot connect to any peer to fetch the next release.
    var areReleaseSourcesUnreachable = false
}
