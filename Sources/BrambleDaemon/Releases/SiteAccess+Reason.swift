internal import NodeCore

extension SiteAccess {
    /// Why visitors get nothing, as it stands behind "not serving:"; nil if they get the site.
    var unavailableReason: String? {
        switch self {
        case .open: nil
        case .awaitingPeers:
            "after its start, a node first asks the others whether they have a newer version of the site"
        case .behind:
            "the other nodes have a newer version of the site. This node serves the site again when it has that version, too"
        }
    }

    /// The same for visitors.
    var unavailableMessage: String? { unavailableReason.map(StatusBuilder.sentence) }
}
