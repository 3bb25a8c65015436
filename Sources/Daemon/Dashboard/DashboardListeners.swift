internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import WebServer

/// Keeps the dashboard's ports as the settings say. A port that can't be used is a warning, and is tried again.
final class DashboardListeners: Sendable {
    private let server: DashboardServer
    private let daemonState: DaemonState
    private let logger: Logger
    private let desired: LatestValue<DashboardPorts>
    /// The last plan that `run` has applied; nil while it isn't running.
    private let applied = LatestValue<DashboardPorts?>(nil)

    private static let retryInterval = Duration.seconds(5)

    init(_ server: DashboardServer, daemonState: DaemonState, logger: Logger) {
        (self.server, self.daemonState, self.logger) = (server, daemonState, logger)
        let plan = DashboardPorts(daemonState.snapshot.configuration)
        desired = LatestValue(plan)
        // Before the daemon reports that it is ready, because apps start then.
        reserve(plan)
    }

    /// Applies each plan until the task is cancelled.
    func run() async {
        await desired.run(forEach: { $0 }) { plan in
            while await !self.listen(plan), await sleepUnlessCancelled(Self.retryInterval) {}
        }
        applied.publish(nil)
    }

    /// Returns when the ports are bound or released, so that an app can take over a port of the dashboard.
    func apply(_ configuration: Configuration) async {
        let plan = DashboardPorts(configuration)
        desired.publish(plan)
        for await current in applied.values() where current == nil || current == plan { return }
    }

    /// Returns whether all ports of the plan are bound.
    private func listen(_ plan: DashboardPorts) async -> Bool {
        reserve(plan)
        let errors = await server.listen(on: plan.serverPorts)
        var result = plan
        for (port, error) in errors.sorted(by: { $0.key.number < $1.key.number }) {
            let reason = if case .portInUse = error { "another program has it" } else { "Bramble can't listen there" }
            result.giveUp(usesTLS: port.usesTLS, because: reason)
        }
        let previous = daemonState.snapshot.dashboard
        if result != previous { daemonState.update { $0.dashboard = result } }
        for warning in result.warnings where !previous.warnings.contains(warning) { logger.warning("\(warning)") }
        if let port = result.http, port != previous.http { logger.info("the dashboard is on port \(port)") }
        applied.publish(plan)
        return errors.isEmpty
    }

    /// Has systemd keep the plan's ports while the daemon isn't running. Otherwise an app could listen there, and browsers
    /// would send it their passwords and sessions.
    private func reserve(_ plan: DashboardPorts) {
        guard Systemd.hasDescriptorStore else { return }
        let addresses = daemonState.snapshot.configuration.http.addresses
        // `listen` reports a port that can't be bound.
        let sockets = plan.serverPorts.flatMap {
            (try? ListeningSocket.open(addresses, port: $0.number, mode: .reservation)) ?? []
        }
        defer { for socket in sockets { socket.close() } }
        if let error = Systemd.replaceStoredDescriptors(with: sockets.map(\.descriptor)) {
            logger.warning("other programs can take the dashboard's ports while Bramble restarts: \(error)")
        }
    }
}

/// The ports of the dashboard, and why one is missing.
struct DashboardPorts: Hashable, Sendable {
    private(set) var http: UInt16?
    private(set) var https: UInt16?
    private(set) var warnings: [String] = []

    /// No ports.
    init() {}

    /// The configured ports, except those that the settings also use for something else.
    init(_ configuration: Configuration) {
        let settings = configuration.dashboard
        guard settings.isEnabled else { return }
        (http, https) = (settings.port, configuration.https.isEnabled ? settings.httpsPort : nil)
        for case (let port?, let usesTLS) in [(http, false), (https, true)] {
            if let use = configuration.nonDashboardUse(ofPort: port) {
                giveUp(usesTLS: usesTLS, because: "it is the port for \(use)")
            }
        }
        if https != nil, https == http { giveUp(usesTLS: true, because: "the dashboard has it for HTTP") }
    }

    var serverPorts: Set<DashboardServer.Port> {
        let ports = [http.map { DashboardServer.Port($0, usesTLS: false) }, https.map { .init($0, usesTLS: true) }]
        return Set(ports.compactMap { $0 })
    }

    func includes(_ port: UInt16) -> Bool { port == http || port == https }

    /// Replaces a port with a warning.
    mutating func giveUp(usesTLS: Bool, because reason: String) {
        guard let port = usesTLS ? https : http else { return }
        if usesTLS { https = nil } else { http = nil }
        warnings.append(
            "The dashboard can't use port \(port), because \(reason). The site and the apps work as before. Choose "
                + "another port with `sudo bramble config set dashboard.\(usesTLS ? "https_port" : "port") NUMBER`.")
    }
}

extension DashboardStatus {
    /// Returns nil if nobody can open the dashboard on this node.
    init?(_ snapshot: DaemonState.Snapshot) {
        guard snapshot.configuration.http.statusAudience != .nobody else { return nil }
        self.init(host: SiteURL.host(snapshot), port: snapshot.dashboard.http, httpsPort: snapshot.dashboard.https)
    }
}

extension Configuration {
    /// Names what else these settings use a TCP port for, such as "the app shop"; nil if the dashboard may have it.
    ///
    /// A conflict is no error, because a configuration may be older than the dashboard.
    func nonDashboardUse(ofPort port: UInt16) -> String? {
        if port == http.port || https.isEnabled && port == https.port { return "the site" }
        if port == cluster.port || port == cluster.port &+ 1 { return "the nodes' own traffic" }
        if let app = apps.first(where: { $0.port == port }) { return "the app \(app.name)" }
        if services.contains(where: { [$0.port, $0.targetPort, $0.checkPort].contains(port) }) { return "a service" }
        return ingress.connectors.first { $0.port == port || $0.readinessPort == port }.map { "the tunnel \($0.name)" }
    }
}
