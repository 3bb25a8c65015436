internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Decides when to feed systemd's watchdog: only while the node thread runs and a recent self-check has proved that the
/// daemon is alive.
struct Watchdog {
    /// The interval between notifications; nil if the watchdog is disabled.
    private let period: Duration?
    /// When a self-check last showed that the daemon is alive.
    private var lastLivenessProofAt: Instant?
    private var lastFedAt: Instant
    /// Whether a due notification was withheld for lack of a successful self-check. It is sent after the next one.
    private var isWithheld = false
    private let startedAt: Instant
    /// Whether readiness has been reported to systemd.
    private var isReady = false

    /// The maximum age of the last successful self-check: two rounds with all their timeouts.
    private static let maxCheckAge = Duration.seconds(8)

    /// How long to wait for the site to load before reporting readiness anyway. Otherwise systemd would treat a slow
    /// node as failed.
    private static let startupTimeout = Duration.seconds(30)

    init(interval: Duration?, at now: Instant) {
        period = interval.map { $0 / 2 }
        lastFedAt = now
        startedAt = now
    }

    /// When to feed next; nil while waiting for a successful self-check.
    var nextDeadline: Instant? { isWithheld ? nil : period.map { lastFedAt.advanced(by: $0) } }

    /// Records a round of the self-check.
    mutating func record(_ result: SelfCheckResult, at now: Instant) {
        if result.provesLiveness { lastLivenessProofAt = now }
    }

    /// Returns the notifications due now: readiness once, then keep-alives. `isSiteWithheld` means that clients aren't
    /// served yet, because other nodes may have a newer release.
    mutating func feed(with result: SelfCheckResult, isSiteWithheld: Bool = false, at now: Instant) -> [Systemd
        .Notification]
    {
        var notifications: [Systemd.Notification] = []
        if !isReady, lastLivenessProofAt != nil, hasStarted(result, isSiteWithheld, at: now) {
            isReady = true
            notifications.append(.ready)
        }
        guard let period, lastFedAt.duration(to: now) >= period else { return notifications }
        isWithheld = lastLivenessProofAt.map { $0.duration(to: now) > Self.maxCheckAge } ?? true
        guard !isWithheld else { return notifications }
        lastFedAt = now
        return notifications + [.watchdog]
    }

    /// Whether the node serves its site, or the startup timeout has expired.
    private func hasStarted(_ result: SelfCheckResult, _ isSiteWithheld: Bool, at now: Instant) -> Bool {
        !isSiteWithheld && !result.reasons.contains(.starting) || startedAt.duration(to: now) >= Self.startupTimeout
    }
}
