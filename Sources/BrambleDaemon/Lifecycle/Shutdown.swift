internal import LinuxPlatform
internal import Synchronization

/// Why the services end, and what the service manager is told of it.
///
/// That the daemon stops is said only when it was asked to: from then on its time is counted, and it is killed if it lives
/// longer. When a service fails, the others end as well, and the daemon begins anew: it is as ready as before.
final class Farewell: Sendable {
    private enum Reason { case order, failure }

    private let reason = Mutex<Reason?>(nil)
    /// The longest that the services may take.
    private let longest: Duration

    init(longest: Duration) { self.longest = longest }

    /// Whether the services are to end.
    var isBegun: Bool { reason.withLock { $0 != nil } }

    /// Whether the daemon ends with them.
    var isForGood: Bool { reason.withLock { $0 == .order } }

    /// The daemon was asked to stop.
    func stop() {
        reason.withLock { $0 = .order }
        Systemd.notify(.stopping, .status("resigning"), .needsTime(longest))
    }

    /// A service has failed. Until the next ones have begun nobody makes full turns, which must not look like hanging.
    func beginAnew() {
        let isNews = reason.withLock { reason in
            defer { reason = reason ?? .failure }
            return reason == nil
        }
        guard isNews else { return }
        Systemd.notify(.status("a part of bramble has failed, so all of it restarts"))
        if Systemd.watchdogInterval() != nil { Systemd.notify(.watchdogInterval(longest)) }
    }
}
