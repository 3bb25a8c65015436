/// A DNS provider and the credentials for it. Printing a value shows only the provider's name.
///
/// `endpoint` replaces the provider's base URL, such as `https://api.cloudflare.com/client/v4`.
public enum DNSCredentials: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    /// An API token with the permissions Zone:Read and DNS:Edit.
    case cloudflare(token: String, endpoint: String? = nil)
    /// The access key of an IAM user.
    case route53(accessKeyID: String, secretAccessKey: String, endpoint: String? = nil)
    /// The primary name server as `host` or `host:port`, and a TSIG key with its secret in Base64.
    case rfc2136(server: String, keyName: String, secret: String, algorithm: TSIGAlgorithm = .hmacSHA256)
    /// The account's token.
    case duckDNS(token: String, endpoint: String? = nil)
    /// An account at a service that speaks dyndns2. `/nic/update` is added to an `endpoint` that has no path.
    case dyndns2(username: String, password: String, endpoint: String? = nil)

    /// The provider's name.
    public var description: String {
        switch self {
        case .cloudflare: "Cloudflare"
        case .route53: "Route 53"
        case .rfc2136: "RFC 2136"
        case .duckDNS: "DuckDNS"
        case .dyndns2: "dyndns2"
        }
    }

    /// Hides the credentials from `dump`.
    public var customMirror: Mirror { Mirror(self, children: []) }
}

/// The hash function of a TSIG key (RFC 8945 §6).
public enum TSIGAlgorithm: String, Hashable, Sendable, CaseIterable {
    case hmacSHA256 = "hmac-sha256"
    case hmacSHA512 = "hmac-sha512"
}
