internal import Balancing
internal import FeatureKit
internal import LinuxPlatform
internal import Settings
internal import Synchronization

/// Tracks why the services are stopping, and notifies systemd.
///
/// `STOPPING=1` is sent only for a requested stop, because it starts systemd's kill timeout. When a service fails, the
/// others stop too and the daemon restarts in the same process, so systemd must still see it as ready.
final class Shutdown: Sendable {
    private enum Reason { case requested, failure, settings }

    private let reason = Mutex<Reason?>(nil)
    private let daemonState: DaemonState

    init(daemonState: DaemonState) { self.daemonState = daemonState }

    /// The maximum time that the services may take to stop.
    private var maxDuration: Duration { daemonState.snapshot.configuration.maxShutdownDuration }

    /// Whether the services are stopping.
    var isInProgress: Bool { reason.withLock { $0 != nil } }

    /// Whether the daemon exits afterwards, rather than restarting.
    var isFinal: Bool { reason.withLock { $0 == .requested } }

    /// Whether the daemon starts again at once, for new settings.
    var isPlannedRestart: Bool { reason.withLock { $0 == .settings } }

    /// Records that the daemon was asked to stop.
    func startFinalStop() {
        let wasFinal = reason.withLock { reason in
            defer { reason = .requested }
            return reason == .requested
        }
        guard !wasFinal else { return }
        Systemd.notify(.stopping, .status("resigning"), .extendTimeout(maxDuration))
    }

    /// Records that a service has failed.
    func startRestart() { startRestart(.failure, status: "a part of bramble has failed, so all of it restarts") }

    /// Records that a setting needs a restart.
    func startPlannedRestart() { startRestart(.settings, status: "restarting for new settings") }

    /// Extends the watchdog interval, because no self-check runs until the services have restarted.
    private func startRestart(_ new: Reason, status: String) {
        let isFirst = reason.withLock { reason in
            defer { reason = reason ?? new }
            return reason == nil
        }
        guard isFirst else { return }
        Systemd.notify(.status(status))
        if Systemd.watchdogInterval() != nil { Systemd.notify(.watchdogInterval(maxDuration)) }
    }
}

extension Configuration {
    /// The maximum duration of a graceful shutdown. First tunnels' connectors stop, and handed-over addresses drain. Then the web
    /// server's last responses finish in parallel with the features' last work.
    var maxShutdownDuration: Duration {
        let connectors =
            ingress.connectors.isEmpty ? .zero : ConnectorLifecycle.maxStopDuration(drainTimeout: http.drainTimeout)
        let responses = Features.all.map { $0.stopTimeout(in: self) }.reduce(http.drainTimeout, max)
        return connectors + http.drainTimeout + responses + .seconds(5)
    }
}
