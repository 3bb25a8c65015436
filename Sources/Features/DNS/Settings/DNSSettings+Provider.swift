internal import FeatureKit
internal import Outside

extension DNSSettings {
    /// The provider with its credentials; nil if there is none, or its settings are incomplete.
    var credentials: DNSCredentials? {
        guard hasProvider else { return nil }
        let endpoint = server.isEmpty ? nil : server
        return switch provider {
        case .off: nil
        case .cloudflare: .cloudflare(token: secret, endpoint: endpoint)
        case .route53: .route53(accessKeyID: keyID, secretAccessKey: secret, endpoint: endpoint)
        case .duckdns: .duckDNS(token: secret, endpoint: endpoint)
        case .dyndns2: .dyndns2(username: keyID, password: secret, endpoint: endpoint)
        case .rfc2136:
            .rfc2136(
                server: server, keyName: keyID, secret: secret,
                algorithm: keyAlgorithm == .sha512 ? .hmacSHA512 : .hmacSHA256)
        }
    }

    /// Creates a client for the provider; nil without credentials. Nothing is sent before its first use.
    func makeProvider() -> (any DNSProvider)? { credentials?.makeProvider(http: OutsideHTTPClient.forDaemon()) }

    /// Creates a client for Route 53's own failover; nil for any other provider.
    func makeRoute53Failover() -> Route53Failover? {
        credentials.flatMap { Route53Failover($0, http: OutsideHTTPClient.forDaemon()) }
    }

    /// The provider's server as a URL; nil without credentials.
    var serverURL: String? {
        guard hasProvider else { return nil }
        guard server.isEmpty else { return provider == .rfc2136 ? "dns://\(server)" : server }
        return switch provider {
        case .cloudflare: "api.cloudflare.com"
        case .route53: "route53.amazonaws.com"
        case .duckdns: "www.duckdns.org"
        case .dyndns2, .rfc2136, .off: nil
        }
    }
}
