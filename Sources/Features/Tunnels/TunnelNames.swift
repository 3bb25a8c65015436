internal import ControlAPI
internal import Outside
internal import Settings
internal import Wire

/// Reads the public host names of the shared Cloudflare tunnels from `cloudflared`.
///
/// The owner enters them in Cloudflare's dashboard, so they may be in no setting.
enum TunnelNames {
    /// The response to `/config` at the connector's metrics port.
    private struct ConnectorConfig: Decodable {
        struct Rule: Decodable {
            let hostname: String?
            let path: String?
            let service: String
        }

        struct Body: Decodable {
            let ingress: [Rule]
        }

        /// Negative until the connector has received its configuration.
        let version: Int
        let config: Body
    }

    private static let client = OutsideHTTPClient()

    /// Asks this node's connectors; nil if one doesn't answer.
    static func fetch(_ configuration: Configuration) async -> [HostName]? {
        var names: [HostName] = []
        for tunnel in configuration.tunnels where tunnel.isShared {
            guard let port = tunnel.readinessPort else { continue }
            let request = OutsideHTTPRequest(url: "http://127.0.0.1:\(port)/config", timeout: .seconds(1))
            guard let response = try? await client.send(request),
                let found = Self.parse(response.body, port: tunnel.port)
            else { return nil }
            names += found
        }
        return names
    }

    /// Returns the names that are routed to the tunnel's port; nil if they aren't known. Without such a rule, falls
    /// back to the loopback rules, then to all HTTP rules.
    static func parse(_ json: [UInt8], port: UInt16) -> [HostName]? {
        guard let connector = try? JSONCoding.decode(ConnectorConfig.self, from: json), connector.version >= 0 else {
            return nil
        }
        let routes = connector.config.ingress.compactMap { rule -> (name: HostName, origin: WebOrigin)? in
            guard rule.path?.isEmpty != false, let name = HostName(rule.hostname ?? "") else { return nil }
            return WebOrigin(rule.service).map { (name, $0) }
        }
        let local = routes.filter { ["localhost", "127.0.0.1", "::1"].contains($0.origin.host) }
        return ([local.filter { $0.origin.port == port }, local].first { !$0.isEmpty } ?? routes).map(\.name)
    }
}
