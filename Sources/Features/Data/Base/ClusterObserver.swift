internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Reads etcd, and tells the forwarder where the primary is. It has a task of its own, so that nothing delays a failover.
struct ClusterObserver {
    let node: any NodeAccess
    let client: EngineClient
    let forwarder: PrimaryForwarder
    let state: LatestValue<DataState>

    /// Polls faster while a failover is likely. A start or an outage can take much longer, and needs the CPU.
    private var interval: Duration {
        let isFailingOver = state.value.searchingSince.map { $0.duration(to: MonotonicClock.now()) < .seconds(40) }
        return isFailingOver == true ? .milliseconds(250) : .seconds(1)
    }

    /// Runs until the task is cancelled.
    func run() async {
        defer {
            forwarder.setPrimary(nil)
            state.update { ($0.cluster, $0.lastCluster, $0.primary, $0.searchingSince) = (nil, nil, nil, nil) }
        }
        repeat {
            guard let snapshot = node.view.node else { continue }
            let addresses = EngineAddress.addresses(in: snapshot)
            let present = Set(snapshot.members.filter(\.state.isPresent).map(\.id))
            let cluster = await read(addresses, present: present, own: snapshot.session.node)
            let primary = state.value.runsPostgres ? await findPrimary(in: cluster, addresses, present: present) : nil
            forwarder.setPrimary(
                primary.flatMap { addresses[$0] }.map { SocketAddress(ip: $0, port: client.plan.ports.postgres) })
            state.update {
                ($0.cluster, $0.lastCluster, $0.primary) = (cluster, cluster ?? $0.lastCluster, primary)
                let isWorking = $0.runsPostgres ? primary != nil : cluster != nil
                $0.searchingSince = isWorking ? nil : $0.searchingSince ?? MonotonicClock.now()
            }
        } while await sleepUnlessCancelled(interval)
    }

    /// Asks the local etcd, then those on present nodes, and then the others.
    private func read(_ addresses: [NodeID: IPAddress], present: Set<NodeID>, own: NodeID) async -> DataCluster? {
        let voters = state.value.lastCluster?.placement.voters ?? []
        func rank(_ node: NodeID) -> Int {
            (present.contains(node) ? 0 : 4) + (voters.contains(node) ? 0 : 2) + (node == own ? 0 : 1)
        }
        for (_, ip) in addresses.sorted(by: { (rank($0.key), $0.key) < (rank($1.key), $1.key) }) {
            if let cluster = try? await client.read(at: ip) { return cluster }
        }
        return nil
    }

    /// The lock in etcd is taken before the promotion, and outlives a dead node. So Patroni has to confirm a change, and
    /// any doubt. Without etcd, a primary goes on while it reaches all its replicas.
    private func findPrimary(in cluster: DataCluster?, _ addresses: [NodeID: IPAddress], present: Set<NodeID>) async
        -> NodeID?
    {
        let current = state.value.primary
        guard let node = cluster?.placement.primary ?? current, let ip = addresses[node] else { return nil }
        if node == current, cluster?.placement.primary == node, present.contains(node),
            cluster?.servers[node]?.state == "running"
        {
            return node
        }
        return await client.isPrimary(at: ip) ? node : nil
    }
}
