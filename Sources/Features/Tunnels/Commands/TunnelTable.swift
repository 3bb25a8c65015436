internal import OperatorTools
internal import Settings

/// Renders the tunnels and their connectors, for `bramble status` and `bramble tunnel list`.
struct TunnelTable {
    let tunnels: [TunnelStatus]
    let terminal: TerminalInfo

    /// The rendered lines.
    var lines: [String] {
        var table = TextTable(header: ["  tunnel", "node", "connector", "service"])
        for tunnel in tunnels {
            for (index, connector) in tunnel.connectors.enumerated() {
                let style: StyledText.Style =
                    connector.state == .connected ? .success : connector.needsAttention ? .error : .warning
                table.add([
                    StyledText(index == 0 ? "  " + TerminalText.escape(tunnel.name) : ""),
                    StyledText(TerminalText.escape(connector.name)),
                    StyledText(Self.text(connector, of: tunnel), style),
                    StyledText(index == 0 ? tunnel.service : ""),
                ])
            }
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    private static func text(_ connector: TunnelStatus.Connector, of tunnel: TunnelStatus) -> String {
        let state =
            switch connector.state {
            // Only cloudflared tells whether it has a connection.
            case .connected: tunnel.isCloudflare ? "connected" : "running"
            case .connecting: tunnel.isCloudflare ? "connecting" : "starting"
            case .stopping: "stopping"
            case .stopped: "stopped"
            case .failed: "ended, starts again"
            case .noProgram: "no program"
            case .noUnit: "not started by systemd"
            case .portInUse: "port in use"
            case .absent: "none"
            }
        return state + (connector.update == .waiting ? ", waits to restart" : "")
    }
}
