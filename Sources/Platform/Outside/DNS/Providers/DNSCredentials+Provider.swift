extension DNSCredentials {
    /// Creates the provider's client. Nothing is sent before its first use.
    /// - Parameters:
    ///   - http: Sends the requests of the providers that have an HTTP API.
    ///   - dns: Reads the records of DuckDNS and dyndns2, whose APIs can only write.
    public func makeProvider(
        http: any OutsideHTTPTransport = OutsideHTTPClient(), dns: DNSClient = DNSClient()
    ) -> any DNSProvider {
        switch self {
        case .cloudflare(let token, let endpoint):
            CloudflareProvider(api: CloudflareAPI(token: token, endpoint: endpoint, http: http))
        case .route53(let id, let secret, let endpoint):
            Route53Provider(api: Route53API(accessKeyID: id, secretAccessKey: secret, endpoint: endpoint, http: http))
        case .rfc2136(let server, let keyName, let secret, let algorithm):
            RFC2136Provider(server: server, key: TSIGKey(name: keyName, base64Secret: secret, algorithm: algorithm))
        case .duckDNS(let token, let endpoint):
            DuckDNSProvider(token: token, endpoint: endpoint, http: http, reader: AuthoritativeReader(dns))
        case .dyndns2(let username, let password, let endpoint):
            DynDNS2Provider(
                username: username, password: password, endpoint: endpoint, http: http,
                reader: AuthoritativeReader(dns))
        }
    }
}
