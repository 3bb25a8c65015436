internal import Alerting
internal import ControlAPI
internal import Membership
internal import Settings
internal import Wire

/// Checks that involve this node's peers, based on the daemon's report or on the peers saved to disk.
enum ClusterChecks {
    /// A warning for each problem that the daemon reports between this node and its peers, or another cluster.
    static func findings(_ report: StatusReport?) -> [Finding] {
        let problems: [String] = (report?.problems ?? []).map { $0.text.prefix(1).uppercased() + $0.text.dropFirst() }
        let conflicts = (report?.problemList ?? []).filter { $0.code == .macConflict }.map(\.details)
        return (problems + conflicts).map { Finding(severity: .warning, subject: "cluster", message: $0) }
    }

    /// The peers' names by their own IP addresses. Without a report, uses the last known addresses from disk.
    static func peerNamesByAddress(_ report: StatusReport?, _ configuration: Configuration) -> [IPAddress: String] {
        var names: [IPAddress: String] = [:]
        if let report {
            // Skip offline members: their addresses may have been reassigned or be unused.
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
