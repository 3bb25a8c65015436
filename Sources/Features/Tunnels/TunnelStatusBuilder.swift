internal import Alerting
internal import Balancing
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// Builds the tunnel section of the status report, and its conditions.
enum TunnelStatusBuilder {
    /// The status of each tunnel; nil if there are no tunnels.
    static func status(_ view: NodeView, reports: [NodeID: [ConnectorReport]]) -> [TunnelStatus]? {
        guard let node = view.node, !view.configuration.tunnels.isEmpty else { return nil }
        let names = node.memberNames
        return view.configuration.tunnels.map { tunnel in
            let connectors = node.members.filter { $0.state == .alive }.map { member in
                var connector = TunnelStatus.Connector(
                    node: "\(member.id)", name: names[member.id] ?? member.id.short, state: .absent)
                if let report = reports[member.id]?.first(where: { $0.tunnel == tunnel.name }) {
                    (connector.state, connector.update) = (state(report.state), update(report.update))
                    connector.needsAttention = report.needsAttention
                }
                return connector
            }
            let host = AppSite.host(ofTunnel: tunnel.name)
            let release = node.site.hosts.first { $0.site == host }?.current?.edition.release
            return TunnelStatus(
                name: tunnel.name, kind: tunnel.kind.rawValue, port: tunnel.port,
                program: release.map { String("\($0)".prefix(8)) },
                connectors: connectors.sorted { NameOrder.isBefore($0.name, $1.name) })
        }
    }

    /// One condition for each problem of a tunnel, with the nodes that have it.
    static func conditions(of tunnel: TunnelStatus) -> [Condition] {
        var groups: [(advice: String, nodes: [String])] = []
        for connector in tunnel.connectors where connector.needsAttention {
            let (advice, name) = (advice(for: connector, of: tunnel), TerminalText.escape(connector.name))
            if let index = groups.firstIndex(where: { $0.advice == advice }) {
                groups[index].nodes.append(name)
            } else {
                groups.append((advice, [name]))
            }
        }
        let isDown = !tunnel.isConnected
        let isShared = tunnel.name != TunnelSettings.unsharedName
        let user = isShared ? "visitor" : "other home"
        let effect = isDown ? "No \(user) reaches this cluster through it." : "Visitors reach the other nodes."
        var found = groups.map {
            Condition(
                isDown ? .tunnelDown : .tunnelDegraded, tunnel.name,
                message:
                    "The tunnel \(tunnel.name) isn't connected on \(HumanFormat.list($0.nodes)). \(effect) \($0.advice)"
            )
        }
        // The connectors may be starting.
        if isDown, found.isEmpty {
            found = [Condition(.tunnelDown, tunnel.name, message: effect).with(\.isExpected, true)]
        }
        for connector in tunnel.connectors where connector.update == .failed && !connector.needsAttention {
            let message =
                "The new program of the tunnel \(tunnel.name) can't be installed on \(TerminalText.escape(connector.name)), "
                + "which keeps the old one. `journalctl -u bramble` there shows why."
            found.append(Condition(.tunnelDegraded, tunnel.name, message: message))
        }
        return isShared ? found : found.map { $0.with(\.severity, .risk) }
    }

    private static func advice(for connector: TunnelStatus.Connector, of tunnel: TunnelStatus) -> String {
        let (unit, update) = ("bramble-tunnel@\(tunnel.name)", "`bramble tunnel update \(tunnel.name)`")
        let rollout =
            connector.update == .inProgress
            ? " It has just got a new token, command or program, and the other nodes keep the old one." : ""
        return switch connector.state {
        case .noProgram where connector.update == .failed:
            "Its program can't be installed there, and may be for another processor. `journalctl -u bramble` there "
                + "shows why, and \(update) replaces it."
        case .noProgram: "Its program is missing. \(update) gives it to all nodes."
        case .noUnit: "systemd hasn't started its connector. `systemctl status bramble-apps \(unit)` there shows why."
        case .portInUse: "Another program has port \(tunnel.port). Stop it, or give the tunnel another port."
        default: "`journalctl -u \(unit)` there shows why." + rollout
        }
    }

    private static func state(_ state: ConnectorReport.State) -> TunnelStatus.Connector.State {
        switch state {
        case .stopped: .stopped
        case .connecting: .connecting
        case .connected: .connected
        case .stopping: .stopping
        case .failed: .failed
        case .noProgram: .noProgram
        case .noSupervisor: .noUnit
        case .portInUse: .portInUse
        }
    }

    private static func update(_ update: ConnectorReport.Update) -> TunnelStatus.Connector.Update? {
        switch update {
        case .idle: nil
        case .waiting: .waiting
        case .inProgress: .inProgress
        case .failed: .failed
        }
    }
}
