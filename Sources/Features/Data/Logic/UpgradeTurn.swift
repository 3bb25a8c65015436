internal import Wire

/// When a node may restart with new engines of the same major version. The replicas go first, by node ID.
enum UpgradeTurn: Equatable {
    case now, later
    /// It is this node's turn, but it has the primary.
    case afterHandover

    /// The turn of a node that only runs etcd. Each says in etcd which engines it runs.
    init(ofEtcdOn node: NodeID, to engines: String, in cluster: DataCluster?) {
        let ahead = cluster?.placement.voters.filter { $0 < node }
        self = ahead?.allSatisfy { cluster?.etcdEngines[$0] == engines } == true ? .now : .later
    }

    /// - Parameter engines: The tag that a node's Patroni has once it runs the new engines.
    init(of node: NodeID, to engines: String, in cluster: DataCluster?) {
        guard let cluster, let primary = cluster.placement.primary else {
            self = .later
            return
        }
        let others = cluster.placement.copies.filter { $0 != node }
        let isHealthy = others.allSatisfy { $0 == primary || cluster.servers[$0]?.isStreaming == true }
        let ahead = others.filter { $0 != primary && (node == primary || $0 < node) }
        if others.isEmpty {
            self = .now
        } else if !isHealthy || ahead.contains(where: { cluster.servers[$0]?.tags?.engines != engines }) {
            self = .later
        } else {
            // With two copies, the vote follows the primary.
            self = node == primary ? .afterHandover : cluster.placement.voters == [node] ? .later : .now
        }
    }
}
