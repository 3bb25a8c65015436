internal import FeatureKit
internal import HomeRecords
internal import Settings
internal import Wire

/// A server on the Internet that the settings make the cluster contact.
struct OutsideServer: Hashable, Sendable {
    /// A name or an address.
    let host: String
    let port: UInt16

    /// Parses a URL or `host[:port]`; nil if the server is in the LAN.
    init?(_ text: String, defaultPort: UInt16? = nil) {
        let parts = text.prefix { $0 != "?" }.split(separator: "/")
        let hasScheme = text.contains("://")
        guard let authority = parts.dropFirst(hasScheme ? 1 : 0).first?.split(separator: "@").last,
            let origin = WebOrigin((text.hasPrefix("http:") ? "http://" : "https://") + authority),
            IPAddress(origin.host)?.isPublic ?? HostName(origin.host)?.isPublic ?? false
        else { return nil }
        (host, port) = (origin.host, authority.hasSuffix(":\(origin.port)") ? origin.port : defaultPort ?? origin.port)
    }

    /// Returns the servers in the settings, each host once.
    static func all(_ configuration: Configuration, homes: [Home]) -> [Self] {
        var urls = homes.flatMap(\.addresses).map(\.description)
        if !configuration.https.names.isEmpty { urls.append(configuration.https.acmeDirectoryURL) }
        urls += Features.all.flatMap { $0.outsideServers(in: configuration) }
        let servers = urls.map {
            Self($0, defaultPort: $0.hasPrefix("ssh://") ? 22 : $0.hasPrefix("dns://") ? 53 : nil)
        }
        var seen = Set<String>()
        return servers.compactMap { $0 }.filter { seen.insert($0.host).inserted }
    }
}
