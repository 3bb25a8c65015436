internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Says when the service manager's watchdog is to be fed: only after a full turn. The node thread moved, the web server
/// answered a real request, the store was read.
struct Watchdog {
    /// Between two notifications; nil when no one watches.
    private let period: Duration?
    private var lastLiveAt: Instant?
    private var lastFedAt: Instant
    /// Whether a notification is due and was withheld, for want of a full turn. The next one makes up for it.
    private var isWithheld = false
    private let startedAt: Instant
    private var isReady = false

    /// How old the last full turn may be: two rounds of the self-check with all their patience.
    private static let maxCheckAge = Duration.seconds(8)

    /// How long the site may take to be read until the service manager is told that all is ready: it would take a
    /// node that is merely slow for one that failed to start.
    private static let startupTimeout = Duration.seconds(30)

    init(interval: Duration?, at now: Instant) {
        period = interval.map { $0 / 2 }
        lastFedAt = now
        startedAt = now
    }

    /// When to feed next; nil while only a full turn can change anything.
    var nextDeadline: Instant? { isWithheld ? nil : period.map { lastFedAt.advanced(by: $0) } }

    /// The self-check has gone round.
    mutating func record(_ result: SelfCheckResult, at now: Instant) {
        if result.provesLiveness { lastLiveAt = now }
    }

    /// What the service manager is to be told now: readiness once, and that the node lives. `isSiteWithheld`: visitors get nothing yet,
    /// because the others may have a later site.
    mutating func feed(with result: SelfCheckResult, isSiteWithheld: Bool = false, at now: Instant) -> [Systemd
        .Notification]
    {
        var notifications: [Systemd.Notification] = []
        if !isReady, lastLiveAt != nil, hasStarted(result, isSiteWithheld, at: now) {
            isReady = true
            notifications.append(.ready)
        }
        guard let period, lastFedAt.duration(to: now) >= period else { return notifications }
        isWithheld = lastLiveAt.map { $0.duration(to: now) > Self.maxCheckAge } ?? true
        guard !isWithheld else { return notifications }
        lastFedAt = now
        return notifications + [.watchdog]
    }

    private func hasStarted(_ result: SelfCheckResult, _ isSiteWithheld: Bool, at now: Instant) -> Bool {
        !isSiteWithheld && !result.reasons.contains(.starting) || startedAt.duration(to: now) >= Self.startupTimeout
    }
}
