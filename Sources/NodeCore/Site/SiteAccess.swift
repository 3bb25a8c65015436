/// Whether visitors get the site from a node, if it has one.
public enum SiteAccess: Hashable, Sendable {
    /// They do.
    case open
    /// Not yet: it has just started, and has not heard what the others serve.
    case awaitingPeers
    /// The others have a later release.
    case behind
}
