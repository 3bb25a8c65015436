internal import Alerting
internal import Balancing
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Builds the status and metrics of load sharing and services.
enum SharingReporting {
    /// Why share probes fail. The rules only see those that arrive at the cable's interface.
    private static func blockedMessage(_ snapshot: DaemonState.Snapshot) -> String {
        guard let detour = WiFiDetour.find(in: snapshot.interfaces).first else {
            return "a firewall or the switch drops this node's packets for the floating address, "
                + "or the leader gets them over Wi-Fi"
        }
        let message = "this node uses the Wi-Fi \(detour.wifi) in place of the cable at \(detour.cable)"
        // The kernel's default ARP settings only make a detour possible.
        if case .arp = detour.cause { return message + ", or a firewall drops its packets for the floating address" }
        return message
    }

    /// Returns the load sharing status; nil without floating addresses or other members.
    static func status(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, _ names: [NodeID: String])
        -> SharingStatus?
    {
        let sharingProblem = snapshot.sharingProblem
        let isAlone = !node.members.contains { $0.id != node.session.node && $0.state.isPresent }
        guard !node.floatingAddresses.isEmpty, !isAlone else { return nil }
        var status = SharingStatus(nodes: [], problem: sharingProblem)
        if sharingProblem == nil, node.sharing?.hasConfigurationMismatch == true {
            status.problem = "the leader has other floating addresses or ports in its settings"
        } else if sharingProblem == nil, node.sharing?.isBlocked == true {
            status.problem = blockedMessage(snapshot)
        }
        if sharingProblem == nil, node.sharing?.isDisabledByHolders == false, let plan = node.sharing?.plan {
            status.nodes = zip(plan.members, plan.shares()).map { member, share in
                .init(id: "\(member.node)", name: names[member.node] ?? member.node.short, share: share)
            }.sorted { NameOrder.isBefore($0.name, $1.name) }
        }
        return status
    }

    /// Returns the nodes that offer each service; nil if no service is configured.
    static func services(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) -> [ServiceStatus]? {
        guard !snapshot.services.isEmpty else { return nil }
        return snapshot.services.map { service in
            let providers =
                node.sharing?.plan.map { plan in plan.providers(of: service.port).map { plan.members[$0] } } ?? []
            return ServiceStatus(
                port: service.port,
                nodes: providers.map { node.memberNames[$0.node] ?? $0.node.short }.sorted(by: NameOrder.isBefore))
        }
    }

    /// Returns the conditions of services that may be unreachable or run on no node.
    static func conditions(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) -> [Condition] {
        let sharingProblem = node.sharing == nil ? snapshot.sharingProblem : nil
        let reason = sharingProblem.map { " (\($0))." } ?? ". `sudo bramble check` on each of them says why."
        let down = (services(snapshot, node) ?? []).filter(\.nodes.isEmpty).map {
            Condition(.serviceDown, "\($0.port)", message: "No node has the service at port \($0.port)\(reason)")
        }
        let localMember = node.sharing?.plan?.members.first { $0.node == node.session.node }
        guard localMember?.services.isEmpty == false, node.sharing?.isBlocked == true else { return down }
        let message =
            "Services on this node may be out of reach: \(blockedMessage(snapshot)). If ufw is the cause, they still work."
        return down + [node.condition(.nodeLimited, message)]
    }

    /// Writes the number of nodes per service, and each node's share of new connections.
    static func writeMetrics(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, to page: inout MetricsPage) {
        if let services = services(snapshot, node) {
            page.addFamily("bramble_service_nodes", "gauge", "How many nodes pass the check of a service.")
            for service in services {
                page.addSample("bramble_service_nodes", ["port": "\(service.port)"], Double(service.nodes.count))
            }
        }
        guard let plan = node.sharing?.plan else { return }
        page.addFamily(
            "bramble_connection_share", "gauge",
            "Which part of the new connections to the floating addresses each node gets, as seen from this node.")
        for (member, share) in zip(plan.members, plan.shares()) {
            page.addSample(
                "bramble_connection_share", ["node": node.memberNames[member.node] ?? member.node.short], share)
        }
    }
}
