internal import Wire

/// A web server outside the cluster that serves as an upstream.
struct ExternalHost: Hashable, Sendable {
    let origin: WebOrigin
    /// Whether the host comes from the owner's settings. A host from a site's rule must not reach loopback, link-local
    /// or metadata addresses (SSRF).
    let isOwnerConfigured: Bool

    var isSecure: Bool { origin.isSecure }

    /// Whether the proxy may connect to a resolved address. Unspecified and multicast addresses are never allowed.
    func allows(_ address: IPAddress) -> Bool {
        switch address.unmapped {
        case .v4(0), .v6(0, 0): false
        case let address where address.matches(.v4(0xE000_0000), prefix: 4): false
        case let address where address.matches(.v6(0xFF00_0000_0000_0000, 0), prefix: 8): false
        case let address: isOwnerConfigured || !address.isHostOrLinkLocal
        }
    }
}
