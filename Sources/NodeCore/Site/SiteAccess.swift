/// Whether a node serves its site, if it has one, to clients.
public enum SiteAccess: Hashable, Sendable {
    /// The node serves the site.
    case open
    /// Not yet: the node has just started, and does not know which release its peers serve.
    case awaitingPeers
    /// No: peers serve a newer release.
    case behind
}
