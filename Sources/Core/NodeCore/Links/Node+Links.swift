internal import Membership
internal import VRRP
internal import Wire

/// Adapts to the quality of each link: see `LinkMargin` and `BadLinkDetector`.
extension Node {
    /// What the link to a peer adds to the timeouts for that peer; zero on a healthy cable.
    func linkMargin(to node: NodeID) -> Duration {
        guard configuration.live.adaptsTimeouts else { return .zero }
        var quality = membership.linkQuality(to: node)
        quality.delay = max(quality.delay, pauses.delay(to: node, at: lastTickAt))
        return LinkMargin.margin(for: quality, isWiFi: usesWiFi(to: node))
    }

    /// The margin for the sender of an advertisement; `node` is nil for a foreign router.
    func linkMargin(for advertisement: Advertisement, from node: NodeID?) -> Duration {
        guard configuration.live.adaptsTimeouts, advertisement.interval < LinkMargin.wifiInterval else { return .zero }
        // Access points buffer multicast for a few beacons, which unicast pings don't show.
        if mode == .standard, isOnWiFi { return LinkMargin.maximum }
        return node.map { linkMargin(to: $0) } ?? .zero
    }

    /// Whether this node is on Wi-Fi, and may have peers that add no margin: foreign routers or earlier versions.
    var lacksMarginAtPeers: Bool {
        isOnWiFi && configuration.live.adaptsTimeouts
            && (mode == .standard || membershipView.presentPeers.contains { $0.isOnWiFi == nil })
    }

    /// Raises an advertisement's Max Advertise Interval for such peers, which derive their timeout from it (RFC 9568
    /// §6.4.2). The sending rate stays, because a starting Backup goes by its own interval.
    func addingMargin(to advertisement: Advertisement) -> Advertisement {
        guard lacksMarginAtPeers else { return advertisement }
        return Advertisement(
            virtualRouterID: advertisement.virtualRouterID, priority: advertisement.priority,
            interval: LinkMargin.wifiInterval, addresses: advertisement.addresses)
    }

    /// Whether either end of the link to a peer is wireless.
    func usesWiFi(to node: NodeID) -> Bool { isOnWiFi || membershipView.wifiPeers.contains(node) }

    /// Whether this node's own link is bad.
    var hasBadLink: Bool { badLinks.blamed.nodes.contains(session.node) }

    /// Whether that has lasted so long that, on a lossy network, the peers would have lowered their priorities too.
    func hasLastingBadLink(at now: Instant) -> Bool {
        badLinks.blamed.since[session.node].map { $0.duration(to: now) >= .seconds(60) } ?? false
    }

    /// Whether the link to a peer is too bad for new connections and for rebalancing.
    func isSuppressed(_ node: NodeID) -> Bool { badLinks.suppressed.nodes.contains(node) }

    /// Returns a problem for each node with a bad link, and adjusts this node's priority.
    mutating func detectBadLinks(among members: [Member], at now: Instant, into actions: inout [Action]) -> [Diagnosis
        .Detection]
    {
        // A flapping peer is dead part of the time.
        let links = members.filter { $0.id != session.node && ($0.state.isPresent || badLinks.hadRecentOutage($0.id)) }
            .map { (peer: $0.session, quality: membership.linkQuality(to: $0.id)) }
        // Peers on Wi-Fi share an access point, so they alone are no evidence against a cable.
        let mayBlameOwn = links.count > 1 && (isOnWiFi || links.contains { !usesWiFi(to: $0.peer.node) })
        let hadBadLink = hasBadLink
        badLinks.update(links, own: session, mayBlameOwn: mayBlameOwn, at: now)
        if hasBadLink != hadBadLink {
            applyPriority(at: now, into: &actions)
            updateMemberInfo(at: now, into: &actions)
        }
        return badLinks.blamed.nodes.map { (.badLink($0), .init()) }
    }
}
