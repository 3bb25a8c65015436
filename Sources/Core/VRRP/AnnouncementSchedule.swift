internal import Wire

/// When an Active node announces to the LAN that the floating address is now at its MAC address.
///
/// An announcement is a gratuitous ARP or an unsolicited neighbour advertisement. It is not acknowledged, so a loss
/// goes unnoticed. It is therefore repeated: quickly at first, then periodically.
public struct AnnouncementSchedule: Hashable, Sendable {
    /// The times of the repeats, ascending, measured from the first announcement, which is sent at once.
    public var repeatOffsets: [Duration]
    /// The interval between announcements after the last repeat.
    public var refreshInterval: Duration
    /// The rate limit for announcements triggered by competing advertisements: their average spacing.
    public var rateLimitInterval: Duration
    /// How many such announcements may be sent back to back after a quiet period.
    public var maxBurst: Int

    /// Creates a schedule. The reasons for the defaults:
    /// - 50 ms: bounds the cost of one lost frame, or of a switch that is still relearning.
    /// - 200 ms and 1 s: a port that has just come up, or a Wi-Fi access point that buffers multicast, drops
    /// everything sent close together.
    /// - 2 s: a hung predecessor's kernel answers for the address until its 1 s lease expires (1.25 s as
    /// measured). This is the first announcement that no such answer can override.
    /// - `refreshInterval` 2 s: a host that missed all repeats sends to the wrong node until the next refresh. Next
    /// to fifty advertisements a second, the cost is negligible.
    /// - `rateLimitInterval` 100 ms: a node that cannot hear us advertises at every interval. Announcing each time,
    /// up to 100 a second, would flood the LAN with broadcasts (the RFC requires only the advertisement).
    /// - `maxBurst` 8: when a partition heals, the loser announces once more before it hears the winner. Only the
    /// winner's response to its final advertisement repairs that, so it must not wait. Each side may repeat itself.
    public init(
        repeatOffsets: [Duration] = [.milliseconds(50), .milliseconds(200), .seconds(1), .seconds(2)],
        refreshInterval: Duration = .seconds(2), rateLimitInterval: Duration = .milliseconds(100), maxBurst: Int = 8
    ) {
        self.repeatOffsets = repeatOffsets
        self.refreshInterval = refreshInterval
        self.rateLimitInterval = rateLimitInterval
        self.maxBurst = maxBurst
    }
}

/// An Active node's progress through its `AnnouncementSchedule`.
struct AnnouncementTimer: Hashable, Sendable {
    private let schedule: AnnouncementSchedule
    private var start: Instant
    private var completedRepeats = 0
    /// The state of the rate limiter: when the announcements so far would end at the allowed rate (GCRA, ITU-T I.371).
    private var theoreticalArrivalTime: Instant
    private(set) var deadline: Instant

    /// The first announcement is due at `start`.
    init(_ schedule: AnnouncementSchedule, from start: Instant) {
        self.schedule = schedule
        self.start = start
        theoreticalArrivalTime = start
        deadline = start
    }

    /// Restarts the schedule after another node claimed the addresses: at once, unless the rate limit delays it.
    mutating func restart(at now: Instant) {
        start = now
        completedRepeats = 0
        deadline = max(
            now, theoreticalArrivalTime.advanced(by: .zero - schedule.rateLimitInterval * max(0, schedule.maxBurst - 1))
        )
    }

    /// Returns whether an announcement is due, and if so counts it as sent and schedules the next.
    mutating func fireIfDue(at now: Instant) -> Bool {
        guard now >= deadline else { return false }
        theoreticalArrivalTime = max(theoreticalArrivalTime, now).advanced(by: schedule.rateLimitInterval)
        // This announcement also covers any repeats that are overdue.
        while completedRepeats < schedule.repeatOffsets.count,
            start.advanced(by: schedule.repeatOffsets[completedRepeats]) <= now
        { completedRepeats += 1 }
        deadline =
            completedRepeats < schedule.repeatOffsets.count
            ? start.advanced(by: schedule.repeatOffsets[completedRepeats]) : now.advanced(by: schedule.refreshInterval)
        return true
    }
}
