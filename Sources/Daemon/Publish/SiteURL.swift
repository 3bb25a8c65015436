internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Builds the site's URL for messages to the user.
enum SiteURL {
    /// The base URL: with the mDNS name (`http://bramble.local`) if that is published, else with a floating address or
    /// this node's address.
    static func make(_ state: DaemonState.Snapshot) -> String {
        "http://\(host(state))\(state.httpPort == 80 ? "" : ":\(state.httpPort)")"
    }

    /// The host of the base URL.
    static func host(_ state: DaemonState.Snapshot) -> String {
        if let name = state.localName { return name }
        let node = state.node
        let usable = node?.floatingAddresses.first { if case .cannotClaim? = $0.fault { $0.isHeld } else { true } }
        guard
            let ip = usable?.address.ip
                ?? node?.members.first(where: { $0.id == node?.session.node })?.address?.ip
        else {
            return ConfigurationFile.hostName
        }
        return if case .v4 = ip { "\(ip)" } else { "[\(ip)]" }
    }
}
