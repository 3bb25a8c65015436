internal import Balancing
internal import Exchange
internal import Synchronization
public import Wire

/// The peers to which requests are relayed when this node can't serve a site. Safe to use from any thread.
public final class SiteRelay: Sendable {
    /// What a request is served from.
    public enum Site: Hashable, Sendable {
        /// The main site.
        case main
        /// The site of this virtual host.
        case host(String)
        /// The draft with this key.
        case draft(key: String)

        /// The name for logs and error pages. No app has a space in its name.
        var name: String {
            switch self {
            case .main: "the main site"
            case .host(let host): "the site \(host)"
            case .draft: "a draft"
            }
        }
    }

    /// A node that has a site.
    public struct Peer: Hashable, Sendable {
        let node: NodeID
        let address: SocketAddress
        let isInService: Bool

        /// Creates a peer whose `Exchange` listens at `address`. One that is out of service is the last choice.
        public init(_ node: NodeID, at address: SocketAddress, isInService: Bool) {
            (self.node, self.address, self.isInService) = (node, address, isInService)
        }
    }

    private struct State {
        var routes: [Site: (peers: [Peer], app: ProxiedApp)] = [:]
        var floatingAddresses: [IPAddress] = []
    }

    private let state = Mutex(State())

    /// Replaces the peers of all sites, and the cluster's floating addresses. Unchanged routes keep their connections.
    public func update(_ peers: [Site: [Peer]], floatingAddresses: [IPAddress]) {
        let previous = state.withLock { $0.routes }
        var next = State(floatingAddresses: floatingAddresses)
        for (site, peers) in peers where !peers.isEmpty {
            next.routes[site] = previous[site]?.peers == peers ? previous[site] : (peers, Self.makeApp(site, peers))
        }
        state.withLock { $0 = next }
    }

    /// The peers that have a site, as an app; nil if there are none.
    package func app(for site: Site) -> ProxiedApp? { state.withLock { $0.routes[site]?.app } }

    func app(named name: String) -> ProxiedApp? {
        state.withLock { $0.routes.values.first { $0.app.route.name == name }?.app }
    }

    /// Whether visitors use an address for the whole cluster. Without a floating address, any node's is one.
    package func isClusterAddress(_ address: IPAddress) -> Bool {
        state.withLock { $0.floatingAddresses.isEmpty || $0.floatingAddresses.contains(address) }
    }

    private static func makeApp(_ site: Site, _ peers: [Peer]) -> ProxiedApp {
        // Any port but 0, which would mark an external server.
        var route = AppRoute(name: site.name, port: .max)
        route.isSiteRelay = true
        var balancer = LoadBalancer(localNode: NodeID(high: 0, low: 0), policy: .nearest)
        for peer in peers {
            balancer.record(UpstreamReport(app: route.name, isDraining: !peer.isInService), of: peer.node, at: .zero)
        }
        let upstreams = peers.sorted { $0.node < $1.node }.map {
            Upstream(node: $0.node, address: .peer($0.address, app: SiteTunnel.name))
        }
        return ProxiedApp(route, balancer, upstreams, backups: [], SharedAppState())
    }
}
