package import NodeCore

extension SiteAccess {
    /// The reason why the site is withheld, phrased to follow "not serving:"; nil if the site is served.
    package var unavailableReason: String? {
        switch self {
        case .open: nil
        case .awaitingPeers:
            "after its start, a node first asks the others whether they have a newer version of the site"
        case .behind:
            "the other nodes have a newer version of the site. This node serves the site again when it has that version, too"
        case .settingsBehind:
            "the other nodes have newer settings. This node serves the site again when it has them, too"
        case .lacksPrivatePages:
            "a node with an older version of Bramble has private pages, and can't send them. This node needs the old "
                + "bramble.toml of that node: use it here, or run `sudo bramble config apply` with it. To make these "
                + "pages public instead, run `sudo bramble config confirm`"
        case .settingsDamaged:
            "this node's stored settings are damaged, so it doesn't know which pages are private. It gets them back "
                + "from a node that has this node's release of the site or a later one. If this home was linked, check that "
                + "the other home protects all your private pages, because the rest become public. Then remove this home "
                + "there, invite it again, and run `sudo bramble home join -` here. Otherwise restore a backup, or run "
                + "`sudo bramble config confirm` to go on with those in bramble.toml"
        case .recordsLost:
            "this node's list of sites, passwords and tokens is damaged. It gets them back from a node or a linked "
                + "home that has its release of the site or a later one. If there is none, restore a backup, or run "
                + "`sudo bramble config confirm` to go on with the main site alone. To get into the dashboard, put "
                + "admin-password.txt on the card"
        }
    }

    /// The same reason as a full sentence, for clients.
    package var unavailableMessage: String? { unavailableReason.map(\.asSentence) }
}

extension NodeSnapshot {
    /// Why no release may go live here: no peer would get it, and then none could end the loss.
    package var lossRefusal: String? {
        hasLostState ? (hasLostRecords ? SiteAccess.recordsLost : .settingsDamaged).unavailableMessage : nil
    }
}
