internal import Wire

/// A web server that is no node of the cluster, and answers for one.
struct ExternalHost: Hashable, Sendable {
    let origin: WebOrigin
    /// Whether the node's owner has named it. Else a site has, and it must not lead to what only programs on the node may ask.
    let isOwnerConfigured: Bool

    var isSecure: Bool { origin.isSecure }

    /// Whether requests may be sent to an address that its name stands for.
    func allows(_ address: IPAddress) -> Bool {
        switch address.unmapped {
        case .v4(0), .v6(0, 0): false
        case let address where address.matches(.v4(0xE000_0000), prefix: 4): false
        case let address where address.matches(.v6(0xFF00_0000_0000_0000, 0), prefix: 8): false
        case let address: isOwnerConfigured || !address.isHostOrLinkLocal
        }
    }
}
