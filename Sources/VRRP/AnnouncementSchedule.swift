internal import Wire

/// When an Active node tells the LAN whose MAC address now answers for the floating address.
///
/// Announcing is gratuitous ARP or an unsolicited neighbour advertisement. It is not answered, so one that got lost
/// is not missed by anyone: it is repeated, soon and then for ever.
public struct AnnouncementSchedule: Hashable, Sendable {
    /// The times of the repetitions after the first one, which goes out at once. Ascending.
    public var repeatOffsets: [Duration]
    /// The time between two announcements when the repetitions are through.
    public var refreshInterval: Duration
    /// The mean time between announcements that others' claims call for, if they claim without end.
    public var rateLimitInterval: Duration
    /// How many such announcements may come at once after a calm.
    public var maxBurst: Int

    /// The defaults, each with its reason:
    /// - 50 ms: one lost frame, or a switch that still relearns, costs no more than this.
    /// - 200 ms and 1 s: a port that has just come up, or a Wi-Fi access point that holds back group frames, drops
    ///   all that is sent close together.
    /// - 2 s: a hung predecessor's kernel answers for the address until its lease of 1 s (1.25 s as measured) runs
    ///   out; this is the first announcement that no such answer can follow.
    /// - refresh 2 s: a host that has missed all of these sends to the wrong node until the next one. Beside fifty
    ///   advertisements a second, this frame costs nothing.
    /// - gap 100 ms: a node that never hears us claims at every interval; answering each of its claims (the RFC wants
    ///   the advertisement, not the announcement) at 100 a second would fill the LAN with broadcasts.
    /// - burst 8: when a split heals, the loser announces once more before it hears of the winner; only the winner's
    ///   answer to its last word mends that, and must not wait. Each side may repeat itself a few times.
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

/// Where one Active node is in its schedule. Exists in Active only.
struct AnnouncementTimer: Hashable, Sendable {
    private let schedule: AnnouncementSchedule
    private var start: Instant
    private var completedRepeats = 0
    /// By when the announcements so far would be through if they kept the gap: a leaky bucket's level (GCRA, ITU-T I.371).
    private var theoreticalArrivalTime: Instant
    private(set) var deadline: Instant

    /// The first announcement is due at `begin`.
    init(_ schedule: AnnouncementSchedule, from start: Instant) {
        self.schedule = schedule
        self.start = start
        theoreticalArrivalTime = start
        deadline = start
    }

    /// Someone else has claimed the addresses: the schedule begins again, at once unless we have announced too often.
    mutating func restart(at now: Instant) {
        start = now
        completedRepeats = 0
        deadline = max(
            now, theoreticalArrivalTime.advanced(by: .zero - schedule.rateLimitInterval * max(0, schedule.maxBurst - 1))
        )
    }

    /// Whether an announcement is due, which then counts as made.
    mutating func fireIfDue(at now: Instant) -> Bool {
        guard now >= deadline else { return false }
        theoreticalArrivalTime = max(theoreticalArrivalTime, now).advanced(by: schedule.rateLimitInterval)
        // What the clock has passed already is made good by this one.
        while completedRepeats < schedule.repeatOffsets.count,
            start.advanced(by: schedule.repeatOffsets[completedRepeats]) <= now
        { completedRepeats += 1 }
        deadline =
            completedRepeats < schedule.repeatOffsets.count
            ? start.advanced(by: schedule.repeatOffsets[completedRepeats]) : now.advanced(by: schedule.refreshInterval)
        return true
    }
}
