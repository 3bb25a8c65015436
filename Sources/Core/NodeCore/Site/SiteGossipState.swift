/// What site replication and gossip last told each other, so that only changes are passed on.
struct SiteGossipState: Sendable {
    /// Whether the members or the leader have changed since `SiteReplication` was last updated.
    var isStale = true
    /// Whether the last gossip said that this node serves the site.
    var lastGossipedIsServing = false
    /// Whether this node lacked a hosted site when its priority was last gossiped.
    var lacksHostedSite = false
    /// Whether this node is starting, and a serving peer's records have another origin.
    var isAwaitingMerge = false
    /// Whether this node cannot connect to any peer to fetch the next release.
    var areReleaseSourcesUnreachable = false
}
