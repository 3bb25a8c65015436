internal import ClusterState

/// Whether a node serves its site, if it has one, to clients.
public enum SiteAccess: Hashable, Sendable {
    /// The node serves the site.
    case open
    /// Not yet: the node has just started, and does not know which release its peers serve.
    case awaitingPeers
    /// No: peers serve a newer release.
    case behind
    /// No: peers have later settings.
    case settingsBehind
    /// No: a node of an older version has private pages that the cluster's settings lack.
    case lacksPrivatePages
    /// No: the stored settings are damaged, so the node doesn't know which pages are private.
    case settingsDamaged
    /// No: the stored records are lost, so the node doesn't know its sites and their releases.
    case recordsLost

    init(_ hold: SettingsReplica.Hold) {
        self =
            switch hold {
            case .syncing: .awaitingPeers
            case .behind: .settingsBehind
            case .lacksProtection: .lacksPrivatePages
            case .damaged: .settingsDamaged
            }
    }

    /// Whether the node serves nothing for a reason that outlasts its start.
    public var isBlocked: Bool { self != .open && self != .awaitingPeers }
}
