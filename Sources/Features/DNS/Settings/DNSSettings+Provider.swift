package import Outside
package import Settings

extension Configuration.DNS {
    /// The provider with its credentials; nil if there is none, or its settings are incomplete.
    package var credentials: DNSCredentials? {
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
    package func makeProvider() -> (any DNSProvider)? { credentials?.makeProvider(http: OutsideHTTPClient.forDaemon()) }

    /// Creates a client for Route 53's own failover; nil for any other provider.
    package func makeRoute53Failover() -> Route53Failover? {
        credentials.flatMap { Route53Failover($0, http: OutsideHTTPClient.forDaemon()) }
    }
}
