internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// The file from which `network.sh` makes each container's hosts file and packet filter.
enum ClusterNetwork {
    /// The path below the data folder. systemd watches its folder.
    static let path = "apps/cluster.network"

    /// Returns a node's name as a label in DNS.
    static func label(of name: String) -> String {
        let words = name.lowercased().split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
        return words.isEmpty ? "node" : String(words.joined(separator: "-").prefix(50))
    }

    /// Returns the file's text.
    /// - Parameter own: This node's address on the network of the floating addresses.
    static func text(_ node: NodeSnapshot, _ configuration: Configuration, own: IPAddress?) -> String {
        // A node that is off keeps its name, so that its peers in a replica set recognize it.
        let nodes = node.members.compactMap { member in
            (member.id == node.session.node ? own : member.address?.ip).map {
                "node \(label(of: member.info.name)) \($0)"
            }
        }
        let services = configuration.services.flatMap { ["open \($0.port)", "open \($0.targetPort)"] }
        let dashboard = [configuration.dashboard.port, configuration.dashboard.httpsPort].map { "closed \($0)" }
        let floating = node.floatingAddresses.map { "address \($0.address.ip)" }
        return Set(nodes + services + dashboard + floating).sorted().map { $0 + "\n" }.joined()
    }
}
