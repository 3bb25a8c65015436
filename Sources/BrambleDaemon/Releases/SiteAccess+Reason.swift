internal import NodeCore

extension SiteAccess {
    /// The reason why the site is withheld, phrased to follow "not serving:"; nil if the site is served.
    var unavailableReason: String? {
        switch self {
        case .open: nil
        case .awaitingPeers:
            "after its start, a node first asks the others whether they have a newer version of the site"
        case .behind:
            "the other nodes have a newer version of the site. This node serves the site again when it has that version, too"
        }
    }

    /// The same reason as a full sentence, for clients.
    var unavailableMessage: String? { unavailableReason.map(StatusBuilder.sentence) }
}
