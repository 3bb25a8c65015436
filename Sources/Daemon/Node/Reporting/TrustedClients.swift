internal import HTTPCore
internal import LinuxPlatform
internal import Settings
internal import Wire

/// The access policy for the node's status pages. By default, only clients on the local network are trusted.
struct TrustedClients: Sendable {
    /// The clients that the configuration allows.
    var audience = Configuration.HTTP.Audience.local(extraNetworks: [])
    /// The public host names that the configuration assigns to this cluster.
    var ownHostNames: Set<String> = []
    /// The networks that the node's interfaces are in now.
    var networks: [IPNetwork] = []
    /// The addresses of the cluster's nodes while there is a tunnel; otherwise nil.
    ///
    /// A connector that is pointed at the ordinary ports looks like any other program on a node, so none of them counts
    /// as local then.
    var connectorHosts: Set<IPAddress>?

    private static let loopback = IPNetwork(.v4(0x7F00_0000), prefix: 8)

    /// The loopback, private and link-local networks (RFC 1918, RFC 4193, RFC 3927, RFC 4291 §2.5.6).
    ///
    /// 100.64.0.0/10 (RFC 6598) is excluded: behind carrier-grade NAT, it contains the provider's other customers.
    private static let privateNetworks = [
        loopback, IPNetwork(.v6(0, 1), prefix: 128),
        IPNetwork(.v4(0x0A00_0000), prefix: 8), IPNetwork(.v4(0xAC10_0000), prefix: 12),
        IPNetwork(.v4(0xC0A8_0000), prefix: 16), IPNetwork(.v6(0xFC << 56, 0), prefix: 7),
        IPNetwork(.v4(0xA9FE_0000), prefix: 16), IPNetwork(.v6(0xFE8 << 52, 0), prefix: 10),
    ]

    /// Domains in which nobody on the Internet can point a name at a private address: reserved ones, those used by home
    /// routers, and Tailscale's.
    private static let localDomains = [
        "local", "localhost", "localdomain", "internal", "home.arpa", "lan", "home", "corp", "intranet", "private",
        "test", "fritz.box", "speedport.ip", "ts.net",
    ]

    /// Applies the configured audience and host names.
    mutating func apply(_ configuration: Configuration) {
        let sites = configuration.hosts.flatMap { [$0.host] + $0.aliases }
        let apps = configuration.apps.flatMap { $0.hosts + $0.routes.map(\.host) }
        audience = configuration.http.statusAudience
        ownHostNames = Set(
            (configuration.http.statusNames + sites + apps).map(\.description) + configuration.https.names)
    }

    /// Whether this client may see the status. A proxied client never counts as local, because its address is the
    /// proxy's.
    func contains(_ client: ClientInfo) -> Bool {
        switch audience {
        case .everyone: return true
        case .nobody: return false
        case .local(let extraNetworks):
            return isLocal(client, or: extraNetworks) && client.unverifiedHost.map(isTrustedHost) != false
        }
    }

    /// Whether this client may reach the dashboard. The audience `everyone` opens only the status to the Internet.
    func mayOpenDashboard(_ client: ClientInfo) -> Bool {
        var policy = self
        if audience == .everyone { policy.audience = .local(extraNetworks: []) }
        return policy.contains(client)
    }

    /// Whether a host name can't belong to an attacker. This guards against DNS rebinding, in which a web page points
    /// its own name at a node so that the browser lets it read the responses.
    private func isTrustedHost(_ host: String) -> Bool {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        return !name.contains(".") || name.hasPrefix("[") || IPAddress(name) != nil || ownHostNames.contains(name)
            || Self.localDomains.contains { name.hasSuffix("." + $0) }
    }

    /// Whether a client with a token may publish over plain HTTP: only from the local network, even if others may see
    /// the status. The audience `nobody` implies that every client looks local here, so HTTPS is then always required.
    func mayPublish(_ client: ClientInfo) -> Bool { audience != .nobody && isLocal(client) }

    private func isLocal(_ client: ClientInfo, or extraNetworks: [IPNetwork] = []) -> Bool {
        guard !client.cameThroughProxy, let address = client.address else { return false }
        if let connectorHosts, client.isThisNode || connectorHosts.contains(address) || Self.loopback.contains(address)
        {
            return extraNetworks.contains { $0.contains(address) }
        }
        return client.isThisNode
            || [Self.privateNetworks, networks, extraNetworks].joined().contains { $0.contains(address) }
    }

    /// Returns the networks of these interfaces. Floating addresses are host addresses and define no network.
    static func networks(of interfaces: [Interface]) -> [IPNetwork] {
        interfaces.filter { $0.isUp && !$0.isLoopback }.flatMap(\.addresses)
            .filter { !$0.isHostAddress && $0.prefix > 0 }
            .map { IPNetwork($0.ip, prefix: $0.prefix) }
    }
}
