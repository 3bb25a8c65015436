internal import LinuxPlatform
internal import Settings
internal import WebServer
internal import Wire

/// Who may see what the node tells of itself and its cluster: its own network, unless the configuration says otherwise.
struct TrustedClients: Sendable {
    /// Whom the configuration names.
    var audience = Configuration.HTTP.Audience.local(extraNetworks: [])
    /// The public names that the configuration calls the cluster's own.
    var ownHostNames: Set<String> = []
    /// The networks that the node's interfaces are in now.
    var networks: [IPNetwork] = []

    /// Networks that no address of the Internet is in: of the machine itself, private ones and those of a single link
    /// (RFC 1918, RFC 4193, RFC 3927, RFC 4291 §2.5.6).
    ///
    /// 100.64.0.0/10 (RFC 6598) is not among them: behind an Internet provider that uses it, the neighbours are strangers.
    private static let privateNetworks = [
        IPNetwork(.v4(0x7F00_0000), prefix: 8), IPNetwork(.v6(0, 1), prefix: 128),
        IPNetwork(.v4(0x0A00_0000), prefix: 8), IPNetwork(.v4(0xAC10_0000), prefix: 12),
        IPNetwork(.v4(0xC0A8_0000), prefix: 16), IPNetwork(.v6(0xFC << 56, 0), prefix: 7),
        IPNetwork(.v4(0xA9FE_0000), prefix: 16), IPNetwork(.v6(0xFE8 << 52, 0), prefix: 10),
    ]

    /// Domains in which nobody on the Internet can point a name at a private address: reserved ones, those that routers use,
    /// and Tailscale's.
    private static let localDomains = [
        "local", "localhost", "localdomain", "internal", "home.arpa", "lan", "home", "corp", "intranet", "private",
        "test", "fritz.box", "speedport.ip", "ts.net",
    ]

    /// Takes over who may see the status, and under which names.
    mutating func apply(_ configuration: Configuration) {
        let sites = configuration.hosts.flatMap { [$0.host] + $0.aliases }
        let apps = configuration.apps.flatMap { $0.hosts + $0.routes.map(\.host) }
        audience = configuration.http.statusAudience
        ownHostNames = Set(
            (configuration.http.statusNames + sites + apps).map(\.description) + configuration.https.names)
    }

    /// Whether this visitor is one. Whoever came through a proxy is not: the address is the proxy's.
    func contains(_ client: ClientInfo) -> Bool {
        switch audience {
        case .everyone: return true
        case .nobody: return false
        case .local(let others): return isLocal(client, or: others) && client.unverifiedHost.map(isTrustedHost) != false
        }
    }

    /// Whether a host can't be a stranger's. A page on the Internet can point its own name at a node (DNS rebinding), and the
    /// browser then lets it read the answers.
    private func isTrustedHost(_ host: String) -> Bool {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        return !name.contains(".") || name.hasPrefix("[") || IPAddress(name) != nil || ownHostNames.contains(name)
            || Self.localDomains.contains { name.hasSuffix("." + $0) }
    }

    /// Whether a visitor with a token may publish over plain HTTP: from the node's own network, also if others may see the status.
    /// Where nobody may, people have found that the whole world looks local here, and so HTTPS is needed everywhere.
    func mayPublish(_ client: ClientInfo) -> Bool { audience != .nobody && isLocal(client) }

    private func isLocal(_ client: ClientInfo, or others: [IPNetwork] = []) -> Bool {
        guard !client.cameThroughProxy, let address = client.address else { return false }
        return client.isThisNode || [Self.privateNetworks, networks, others].joined().contains { $0.contains(address) }
    }

    /// The networks that these interfaces are in. A floating address stands alone and tells of none.
    static func networks(of interfaces: [Interface]) -> [IPNetwork] {
        interfaces.filter { $0.isUp && !$0.isLoopback }.flatMap(\.addresses)
            .filter { !$0.isHostAddress && $0.prefix > 0 }
            .map { IPNetwork($0.ip, prefix: $0.prefix) }
    }
}
