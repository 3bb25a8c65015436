internal import Balancing
internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// How it stands with answering for the floating addresses together, for people and programs.
enum SharingReporting {
    private static let refusal = "a firewall or the switch drops this node's packets for the floating address"

    /// Nil where there is nobody to share with.
    static func status(_ node: NodeSnapshot, _ names: [NodeID: String], obstacle: String?) -> SharingStatus? {
        let isAlone = !node.members.contains { $0.id != node.session.node && $0.state.isPresent }
        guard !node.floating.isEmpty, !isAlone else { return nil }
        var status = SharingStatus(nodes: [], problem: obstacle)
        if obstacle == nil, node.sharing?.differs == true {
            status.problem = "the leader has other floating addresses or ports in its settings"
        } else if obstacle == nil, node.sharing?.isRefused == true {
            status.problem = refusal
        }
        if obstacle == nil, node.sharing?.isKeptByHolders == false, let plan = node.sharing?.plan {
            status.nodes = zip(plan.members, plan.shares()).map { member, share in
                .init(id: "\(member.node)", name: names[member.node] ?? member.node.short, share: share)
            }.sorted { NameOrder.isBefore($0.name, $1.name) }
        }
        return status
    }

    /// Where each service is; nil if there are none.
    static func services(_ contents: Facts.Contents, _ node: NodeSnapshot) -> [ServiceStatus]? {
        guard !contents.services.isEmpty else { return nil }
        let members = node.sharing?.plan?.members ?? []
        return contents.services.map { service in
            let places = members.filter { $0.services.contains(service.port) }
            return ServiceStatus(
                port: service.port,
                nodes: places.map { node.names[$0.node] ?? $0.node.short }.sorted(by: NameOrder.isBefore))
        }
    }

    /// What people should know of them.
    static func warnings(_ services: [ServiceStatus]?, _ node: NodeSnapshot, _ obstacle: String?) -> [String] {
        let own = node.sharing?.plan?.members.first { $0.node == node.session.node }
        let isDoubtful = own?.services.isEmpty == false && node.sharing?.isRefused == true
        let doubt =
            isDoubtful ? ["Services on this node may be out of reach: \(refusal). If that's ufw, they still work."] : []
        return doubt
            + (services ?? []).filter(\.nodes.isEmpty).map { service in
                let reason = obstacle.map { " (\($0))." } ?? ". `sudo bramble check` on each of them says why."
                return "No node has the service at port \(service.port)\(reason)"
            }
    }

    /// On how many nodes each service is, and each node's part in the new connections.
    static func write(_ contents: Facts.Contents, _ node: NodeSnapshot, to page: inout MetricsPage) {
        if let services = services(contents, node) {
            page.family("bramble_service_nodes", "gauge", "How many nodes pass the check of a service.")
            for service in services {
                page.sample("bramble_service_nodes", ["port": "\(service.port)"], Double(service.nodes.count))
            }
        }
        guard let plan = node.sharing?.plan else { return }
        page.family(
            "bramble_connection_share", "gauge",
            "Which part of the new connections to the floating addresses each node gets, as seen from this node.")
        for (member, share) in zip(plan.members, plan.shares()) {
            page.sample("bramble_connection_share", ["node": node.names[member.node] ?? member.node.short], share)
        }
    }
}
