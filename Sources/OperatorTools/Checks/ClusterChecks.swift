internal import ControlAPI
internal import Membership
internal import Settings
internal import Wire

/// What the other nodes of the cluster mean for this one, as far as its daemon or its disk knows.
enum ClusterChecks {
    /// A finding for each trouble between this node and others.
    static func findings(_ report: StatusReport?) -> [Finding] {
        (report?.troubles ?? []).map { problem in
            let text = problem.text.prefix(1).uppercased() + problem.text.dropFirst()
            return Finding(mark: .warning, subject: "cluster", found: text)
        }
    }

    /// The other nodes' own addresses, and the names of those that have them. Without a daemon to ask, they are those at
    /// which this node heard them last.
    static func peerNamesByAddress(_ report: StatusReport?, _ configuration: Configuration) -> [IPAddress: String] {
        var names: [IPAddress: String] = [:]
        if let report {
            // Where one that is gone was, another machine may be by now, or nobody.
            for member in report.cluster.members where !member.isSelf && [.alive, .suspect].contains(member.state) {
                if let address = IPAddress(member.host) { names[address] = member.name }
            }
        } else {
            for peer in NodeFiles(directory: configuration.node.dataDirectory).loadPeers()
            where peer.forgottenIncarnation == nil {
                names[peer.lastAddress.ip] = peer.name.isEmpty ? peer.id.short : peer.name
            }
        }
        return names
    }
}
