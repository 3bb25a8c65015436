internal import Balancing
internal import FeatureKit
internal import Logging
internal import Releases
internal import Settings
internal import Wire

/// One tunnel on this node: it connects the lifecycle to the installed files and to the supervisor.
final class ConnectorRunner {
    private let directory: ProgramDirectory
    private let nodeName: String
    private let installer: ConnectorInstaller
    private let supervisor: SupervisorConnection
    private let logger: Logger
    private var lifecycle = ConnectorLifecycle()
    private var lastState = ConnectorReport.State.stopped
    /// The release that the running connector was started from.
    private var runningRelease: ReleaseID?

    init(_ directory: ProgramDirectory, nodeName: String, logger: Logger) {
        (self.directory, self.nodeName, self.logger) = (directory, nodeName, logger)
        installer = ConnectorInstaller(directory, logger: logger)
        supervisor = SupervisorConnection(directory: directory.appDirectory)
    }

    /// Whether the connector's process exists.
    var isRunning: Bool { supervisor.isRunning }

    /// Whether the tunnel is gone from the settings, and nothing of it is left.
    var isRemoved: Bool { installer.isRemoved }

    /// Executes what is due, and returns the connector's state. `tunnel` is nil once it is gone from the settings.
    func advance(
        _ tunnel: TunnelSettings?, release: ReleaseID?, isListening: Bool,
        _ nodeInputs: ConnectorLifecycle.Inputs, at now: Instant
    ) -> ConnectorReport {
        if let tunnel {
            installer.install(tunnel.needsProgram ? release : nil, keeping: runningRelease, at: now)
        } else if !supervisor.isRunning {
            supervisor.close()
            installer.uninstall(at: now)
        }
        if installer.isEnabled { supervisor.receive() }

        let blocker = tunnel.flatMap { self.blocker(of: $0, isListening: isListening) }
        var inputs = nodeInputs
        if tunnel == nil, inputs.demand == .run { inputs.demand = .drain }
        // While the port is closed, the connector's visitors would get errors, or another program's answers.
        if blocker == .portInUse, inputs.demand == .run, supervisor.isRunning { inputs.demand = .halt }
        if let tunnel, blocker == nil, !installer.isUnpacking {
            let program = tunnel.needsProgram ? installer.release.map { "\(directory.appDirectory)/\($0)/run" } : nil
            inputs.launch = ConnectorLaunch(tunnel, program: program)
            inputs.launch?.nodeName = nodeName
        }
        (inputs.isRunning, inputs.isReady) = (supervisor.isRunning, supervisor.isReady)
        let order = lifecycle.advance(inputs, at: now)
        if case .start = order { runningRelease = installer.release }
        supervisor.send(order)

        var report = lifecycle.report(of: directory.app, at: now)
        if let blocker, lifecycle.current == nil, inputs.demand == .run { report.state = blocker }
        if installer.isUnpacking { report.needsAttention = false }
        if report.update == .idle, installer.isUnpacking { report.update = .waiting }
        if report.update == .idle, installer.hasFailed { report.update = .failed }
        if report.state != lastState { logChange(to: report.state) }
        lastState = report.state
        return report
    }

    /// Why the connector can't be started; nil if it can.
    private func blocker(of tunnel: TunnelSettings, isListening: Bool) -> ConnectorReport.State? {
        if !isListening { return .portInUse }
        if tunnel.needsProgram, installer.release == nil { return .noProgram }
        return supervisor.isConnected ? nil : .noSupervisor
    }

    private func logChange(to state: ConnectorReport.State) {
        let subject = "the connector of the tunnel \(directory.app)"
        switch state {
        case .connected: logger.notice("\(subject) is ready")
        case .stopping: logger.notice("\(subject) stops")
        case .connecting where lastState == .connected: logger.warning("\(subject) has lost its connection")
        case .failed:
            logger.warning(
                "\(subject) has ended, and starts again. `journalctl -u bramble-tunnel@\(directory.app)` shows why")
        default: break
        }
    }
}

extension ConnectorLaunch {
    /// Creates the launch of a tunnel's connector. `program` is the path of the distributed program.
    init(_ tunnel: TunnelSettings, program: String?) {
        self.init(command: tunnel.command, port: tunnel.port)
        (token, files, readinessPort, self.program) = (tunnel.token, tunnel.files, tunnel.readinessPort, program)
        guard tunnel.kind == .cloudflare, let readinessPort else { return }
        // It reads TUNNEL_TOKEN, and gets the service from Cloudflare's dashboard.
        command = "exec \"$PROGRAM\" tunnel --no-autoupdate --metrics 127.0.0.1:\(readinessPort) run"
        stopsGracefully = true
    }
}
