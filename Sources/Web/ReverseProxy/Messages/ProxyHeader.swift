internal import HTTPCore
internal import Wire

/// Classifies the request headers that apps expect a proxy to set, and that clients must not be able to spoof.
enum ProxyHeader {
    /// Dropped, because ``ForwardedHeaderCache`` writes its own.
    case rewritten
    /// Forwarded only from a peer with at least this trust level.
    case allowed(from: ProxyTrust)
    /// Names the user behind an authenticating proxy, but is also sent by API clients. Treated as an identity header
    /// only if such a proxy is configured.
    case genericIdentity(isUnderscoreVariant: Bool)
    /// Repeats the client's address. Tunnel services pass it on unchecked, so it is forwarded only if it is correct.
    case clientAddress
    /// `CF-Connecting-IP`. Forwarded from a trusted proxy, and from a connector whose far end overwrites it.
    case cloudflareAddress
    /// A proxy header spelled with `_` for `-`. Dropped: CGI-style servers treat both alike, and proxies don't filter
    /// this form.
    case underscoreVariant

    private static let rewrittenNames: Set<String> = [
        "forwarded", "x-real-ip", "x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "x-forwarded-port",
        "x-forwarded-prefix",
    ]
    /// The identity headers of oauth2-proxy, Authelia, authentik, Grafana, Pomerium, Vouch, Cloudflare Access,
    /// Tailscale, caddy-security, Google's IAP, AWS load balancers and Azure App Service.
    /// Signed assertions aren't among them: the app verifies those.
    private static let identityPrefixes: [String] = [
        "remote-user", "remote-email", "remote-name", "remote-group", "x-remote-user", "x-remote-email",
        "x-remote-name", "x-remote-group", "x-auth-request-", "x-authentik-", "x-webauth-", "x-pomerium-claim-",
        "x-vouch-user", "x-vouch-idp-", "cf-access-authenticated-user-", "x-pomerium-authenticated-user-",
        "tailscale-user", "tailscale-login", "tailscale-name", "tailscale-profile-", "tailscale-tailnet",
        "tailscale-app-capabilities", "x-tailscale-user", "x-tailscale-tailnet", "x-token-user-", "x-token-subject",
        "x-goog-authenticated-user-", "x-amzn-oidc-identity", "x-ms-client-principal",
    ]
    /// Matched exactly: `X-User-Id`, `X-User-Email` and `X-Auth-Email` are part of many APIs' own credentials.
    private static let genericIdentityNames: Set<String> = [
        "x-user", "x-username", "x-email", "x-groups", "x-preferred-username", "x-authenticated-user", "x-auth-user",
        "x-auth-username",
    ]
    /// An `X-Forwarded-` header whose name contains one of these carries a user's identity.
    private static let identityWords: [String] = [
        "user", "mail", "group", "role", "token", "cert", "auth", "login", "claim", "identity", "principal", "account",
        "-name", "-uid", "-upn", "-sub", "forwarded-id",
    ]

    /// Classifies a header by its name; nil for an ordinary header.
    init?(_ name: Range<Int>, in bytes: Span<UInt8>) {
        guard Self.isCandidate(name, in: bytes) else { return nil }
        let originalName = bytes.text(name).lowercased()
        let name = originalName.utf8.contains(UInt8(ascii: "_")) ? originalName.replacing("_", with: "-") : originalName
        if Self.rewrittenNames.contains(name) {
            self = .rewritten
        } else if name.hasPrefix("x-forwarded-") {
            let isIdentity = !name.hasSuffix("-user-agent") && Self.identityWords.contains { name.contains($0) }
            self = .allowed(from: isIdentity ? .signIn : .trusted)
        } else if name == "x-client-ip" || name == "true-client-ip" {
            self = .clientAddress
        } else if name == "cf-connecting-ip" {
            self = .cloudflareAddress
        } else if name.hasPrefix("cf-connecting-ip") {
            self = .allowed(from: .trusted)
        } else if Self.identityPrefixes.contains(where: name.hasPrefix) {
            self = .allowed(from: .signIn)
        } else if Self.genericIdentityNames.contains(name) {
            self = .genericIdentity(isUnderscoreVariant: name != originalName)
            return
        } else {
            return nil
        }
        if name != originalName { self = .underscoreVariant }
    }

    /// A fast path that rules out common browser headers without allocating a string.
    private static func isCandidate(_ name: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        guard name.count >= 9 else { return name.count >= 6 && bytes[name.lowerBound].lowercased == UInt8(ascii: "x") }
        return switch bytes[name.lowerBound].lowercased {
        case UInt8(ascii: "x"), UInt8(ascii: "f"), UInt8(ascii: "t"): true
        case UInt8(ascii: "c"): bytes[name.lowerBound + 1].lowercased == UInt8(ascii: "f")
        case UInt8(ascii: "r"): bytes.matchesIgnoringCase(name.prefix(6), "remote")
        default: false
        }
    }

    /// Whether the header is forwarded upstream. `trust` may be lower than the client's own.
    func shouldForward(value: String, from trust: ProxyTrust, client: ClientInfo) -> Bool {
        switch self {
        case .allowed(let needed): needed <= trust
        case .genericIdentity(let isUnderscoreVariant):
            !client.hasSignInProxies || (trust == .signIn && !isUnderscoreVariant)
        case .clientAddress: client.forwardedAddress != nil && IPAddress(value) == client.forwardedAddress
        case .cloudflareAddress: trust >= .trusted || client.connector?.addressHeader == .cfConnectingIP
        case .rewritten, .underscoreVariant: false
        }
    }
}
