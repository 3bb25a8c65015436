internal import LinuxPlatform
internal import Synchronization

/// Why the services end, and what the service manager is told of it.
///
/// That the daemon stops is said only when it was asked to: from then on its time is counted, and it is killed if it lives
/// longer. When a service fails, the others end as well, and the daemon begins anew: it is as ready as before.
final class Shutdown: Sendable {
    private enum Reason { case requested, failure }

    private let reason = Mutex<Reason?>(nil)
    /// The longest that the services may take.
    private let maxDuration: Duration

    init(maxDuration: Duration) { self.maxDuration = maxDuration }

    /// Whether the services are to end.
    var isInProgress: Bool { reason.withLock { $0 != nil } }

    /// Whether the daemon ends with them.
    var isFinal: Bool { reason.withLock { $0 == .requested } }

    /// The daemon was asked to stop.
    func startFinalStop() {
        reason.withLock { $0 = .requested }
        Systemd.notify(.stopping, .status("resigning"), .extendTimeout(maxDuration))
    }

    /// A service has failed. Until the next ones have begun nobody makes full turns, which must not look like hanging.
    func startRestart() {
        let isFirst = reason.withLock { reason in
            defer { reason = reason ?? .failure }
            return reason == nil
        }
        guard isFirst else { return }
        Systemd.notify(.status("a part of bramble has failed, so all of it restarts"))
        if Systemd.watchdogInterval() != nil { Systemd.notify(.watchdogInterval(maxDuration)) }
    }
}
