public import Wire

/// A replication event that is reported to the user.
public enum SiteEvent: Hashable, Sendable {
    /// The live nodes have the release, and this node now serves it.
    case live(PublishedRelease)
    /// A concurrently published release won over this one, which stays on the list.
    case superseded(PublishedRelease, by: PublishedRelease)
    /// No node has the complete release, because its publisher is gone.
    case abandoned(PublishedRelease)
    /// This node stopped waiting for the given peer to fetch the release.
    case leftBehind(NodeID, PublishedRelease)
    /// This node can't get a release.
    case stuck(PublishedRelease, SiteProblem)
    /// This node fell behind and serves nothing (true), or has caught up (false).
    case behind(Bool)
    /// The nodes had different local sites, and this node's was chosen for all.
    case localSiteChosen(PublishedRelease)
    /// This node's cluster has joined another one, whose site takes precedence.
    case joinedCluster
}
