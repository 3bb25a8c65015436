public import Wire

/// Something about the site that people are told.
public enum SiteEvent: Hashable, Sendable {
    /// Every node that lives has the release, and this one serves it from now on.
    case live(PublishedRelease)
    /// Another release was published at the same time, and goes before this one, which stays on the list.
    case superseded(PublishedRelease, by: PublishedRelease)
    /// Nobody has all of a release: its publisher is gone.
    case abandoned(PublishedRelease)
    /// The others do not wait for this node any longer.
    case leftBehind(NodeID, PublishedRelease)
    /// This node can't get a release.
    case stuck(PublishedRelease, SiteProblem)
    /// Others serve a later release than this node has: it serves nothing until it has it. False: it has it.
    case behind(Bool)
    /// The nodes had different sites of their own; this node's is the one that all serve from now on.
    case localSiteChosen(PublishedRelease)
    /// This node's cluster has joined another one, whose site counts.
    case joinedCluster
}
