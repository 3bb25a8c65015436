internal import Membership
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
