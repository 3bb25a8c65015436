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

    /// A problem for each node with a bad link.
    mutating func detectBadLinks(among members: [Member], at now: Instant) -> [Diagnosis.Detection] {
        // A flapping peer is dead part of the time.
        let links = members.filter { $0.id != session.node && ($0.state.isPresent || badLinks.hadRecentOutage($0.id)) }
            .map { (peer: $0.session, quality: membership.linkQuality(to: $0.id)) }
        badLinks.update(links, own: session.node, at: now)
        return badLinks.badNodes.map { (.badLink($0), .init()) }
    }
}
