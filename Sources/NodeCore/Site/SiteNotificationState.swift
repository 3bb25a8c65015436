/// What of the site on this node others know, so that they are told what is new.
struct SiteNotificationState: Sendable {
    /// Whether the members or the leader have changed since the site's part of the node heard of them.
    var isStale = true
    /// Whether the members were told last that visitors get the site from this node.
    var lastGossipedOpen = false
    /// Whether this node can't connect to any other to get the next release.
    var areReleaseSourcesUnreachable = false
}
