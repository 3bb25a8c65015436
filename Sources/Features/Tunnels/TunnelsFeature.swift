package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
package import OperatorTools
package import Settings

/// Brings visitors from the Internet to all nodes, through a connector such as cloudflared.
///
/// A connector is the child of a `ConnectorSupervisor`, which systemd runs in the sandbox of `bramble-tunnel@.service`.
/// The daemon asks for that unit as it does for an app's, through `ProgramDirectory`. The command and the secrets go
/// through a socket in the tunnel's directory, so root never parses them. Each message renews a lease of four seconds.
/// When the socket closes or the lease ends, the supervisor stops the connector.
package enum TunnelsFeature: Feature {
    package static let name = "tunnels"
    package static var settings: [SettingDefinition] { [TunnelSettings.definition] }
    package static var conditions: [Condition.Code] { [.tunnelDegraded] }
    package static var statusFields: [any AnyStatusField] { [StatusField.tunnels] }
    package static var commands: [any ParsableCommand.Type] { [TunnelCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "guide.js": PackageResources.guide_js, "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [TunnelJob(context)] }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report[.tunnels].map { TunnelTable(tunnels: $0, terminal: terminal).lines }
    }

    package static func describe(_ configuration: Configuration, in ingress: inout Ingress) {
        ingress.connectors = configuration.tunnels.map {
            Ingress.Connector(
                name: $0.name, port: $0.port, trust: $0.trust, readinessPort: $0.readinessPort,
                isCloudflare: $0.kind == .cloudflare)
        }
    }
}

extension StatusField<[TunnelStatus]> {
    /// The tunnels and their connectors; nil if there are none.
    package static let tunnels = Self("tunnels")
}

extension Condition.Code {
    static let tunnelDegraded = Self(
        "tunnel_degraded", .risk, .tunnels, "The tunnel % fails on some Pis", of: .tunnel, traits: .noLight,
        causes: [.offline, .nodeOffline], ownCauses: [.tunnelDown])
}
