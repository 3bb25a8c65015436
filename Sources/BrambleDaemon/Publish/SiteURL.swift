internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Where people find the site.
enum SiteAddress {
    /// `http://bramble.local` where the cluster's name leads to it; else a floating address, or this node's own.
    static func of(_ contents: Facts.Contents, port: UInt16) -> String {
        "http://\(host(contents))\(port == 80 ? "" : ":\(port)")"
    }

    private static func host(_ contents: Facts.Contents) -> String {
        switch contents.name {
        case (let name, .published)?: return name
        case (let name, .others(let addresses))? where !addresses.isEmpty: return name
        default: break
        }
        let node = contents.node
        guard
            let ip = node?.floating.first?.address.ip
                ?? node?.members.first(where: { $0.id == node?.session.node })?.address?.ip
        else {
            return ConfigurationFile.hostName
        }
        return if case .v4 = ip { "\(ip)" } else { "[\(ip)]" }
    }
}
