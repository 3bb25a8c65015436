internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Where people find the site.
enum SiteURL {
    /// `http://bramble.local` where the cluster's name leads to it; else a floating address, or this node's own.
    static func make(_ state: DaemonState.Snapshot, port: UInt16) -> String {
        "http://\(host(state))\(port == 80 ? "" : ":\(port)")"
    }

    private static func host(_ state: DaemonState.Snapshot) -> String {
        switch state.mdnsName {
        case (let name, .published)?: return name
        case (let name, .watching(let addresses))? where !addresses.isEmpty: return name
        default: break
        }
        let node = state.node
        guard
            let ip = node?.floatingAddresses.first?.address.ip
                ?? node?.members.first(where: { $0.id == node?.session.node })?.address?.ip
        else {
            return ConfigurationFile.hostName
        }
        return if case .v4 = ip { "\(ip)" } else { "[\(ip)]" }
    }
}
