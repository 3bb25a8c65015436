/// The durations of RFC 9568 §6.1, computed from an advertisement interval and a priority.
public struct Timers: Hashable, Sendable {
    /// The time between two advertisements.
    public let interval: Duration
    /// Skew_Time, the extra wait of a lower-priority Backup: (256 − priority) · interval / 256.
    ///
    /// Each rank adds an eighth of an interval, so that Backups of equal priority don't race (§8.3.2 separates them by
    /// priority alone). That is 2.5 ms at the default interval, enough for an advertisement to cross any LAN.
    public let skewTime: Duration
    /// Active_Down_Interval, the silence after which a Backup takes over: 3 · interval + skew.
    public let activeDownInterval: Duration
    /// The shorter timeout that applies when liveness probes went unanswered for an interval: 2 · interval + skew. The
    /// probes replace the third missed advertisement.
    public let probedDownInterval: Duration
    /// The shortest timeout, for unanswered probes on a link that has been steady: 1.5 · interval + half the priority's
    /// skew + the rank's.
    public let steadyDownInterval: Duration

    /// The cap on a Backup's rank (its position in the takeover order), so that the last one doesn't wait for several
    /// intervals.
    public static let maxRank = 8

    /// Converts centiseconds to a duration.
    static func duration(of centiseconds: UInt16) -> Duration { .nanoseconds(Int64(centiseconds) * 10_000_000) }

    /// The timers of a node with this priority, for advertisements every `interval` centiseconds.
    ///
    /// `rank` is the node's position among the Backups of equal priority: 0 takes over first.
    public init(interval centiseconds: UInt16, priority: UInt8, rank: Int = 0) {
        let nanoseconds = Int64(centiseconds) * 10_000_000
        let prioritySkew = (256 - Int64(priority)) * nanoseconds / 256
        let skew = prioritySkew + Int64(min(rank, Self.maxRank)) * nanoseconds / 8
        self.interval = .nanoseconds(nanoseconds)
        self.skewTime = .nanoseconds(skew)
        activeDownInterval = .nanoseconds(3 * nanoseconds + skew)
        probedDownInterval = .nanoseconds(2 * nanoseconds + skew)
        steadyDownInterval = .nanoseconds(3 * nanoseconds / 2 + skew - prioritySkew / 2)
    }
}
