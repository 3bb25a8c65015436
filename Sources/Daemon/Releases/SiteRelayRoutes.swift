internal import Exchange
internal import Membership
internal import NodeCore
internal import Publishing
internal import ReverseProxy
internal import Wire

/// Derives from the replication state which peers can answer for each site.
enum SiteRelayRoutes {
    /// Updates the routes of all sites, so that a route exists before this node needs it.
    static func update(_ relay: SiteRelay, from node: NodeSnapshot) {
        var reachable: [NodeID: SiteRelay.Peer] = [:]
        for member in node.members where member.id != node.session.node && member.state.isPresent {
            reachable[member.id] = member.address.map {
                SiteRelay.Peer(
                    member.id, at: ReleasePort.address(forGossip: $0),
                    isInService: member.state == .alive && member.info.isServing && !member.info.isDraining)
            }
        }
        func peers(_ nodes: [SiteReport.Node]) -> [SiteRelay.Peer] { nodes.compactMap { reachable[$0.node] } }
        var routes: [SiteRelay.Site: [SiteRelay.Peer]] = [.main: peers(node.site.upToDateNodes(of: nil))]
        for host in node.site.hosts.compactMap(\.site) where AppSite.app(of: host) == nil {
            routes[.host(host.description)] = peers(node.site.upToDateNodes(of: host))
        }
        for release in node.site.allReleases {
            guard let key = release.draftKey else { continue }
            routes[.draft(key: "\(key)")] = peers(node.site.nodes.filter { $0.hasOnDisk(release.edition.release) })
        }
        relay.update(routes, floatingAddresses: node.floatingAddresses.map(\.address.ip))
    }
}
