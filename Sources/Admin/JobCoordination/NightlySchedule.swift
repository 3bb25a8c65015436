internal import Wire

/// Decides when a nightly backup is due, for a node whose clock may be unset or wrong, and that may be off at night.
public struct NightlySchedule: Hashable, Sendable {
    /// The last good backup.
    public struct Last: Hashable, Sendable {
        /// When it began, in local seconds since 1970; nil if the clock wasn't set.
        public var localTime: Int64?
        /// How long ago that was by the monotonic clock; nil if this process didn't see it begin.
        public var age: Duration?

        /// Creates the description.
        public init(localTime: Int64?, age: Duration?) { (self.localTime, self.age) = (localTime, age) }
    }

    /// From what age the last good backup is too old: two nights have failed.
    public static let maxAge = Duration.seconds(50 * 3600)
    /// How long a node that has just started waits for its clock.
    public static let clockTimeout = Duration.seconds(15 * 60)
    private static let secondsPerDay: Int64 = 86400
    /// How far the wall clock may differ from the monotonic one. Daylight saving time moves it by an hour.
    private static let maxDrift: Int64 = 2 * 3600

    private let minuteOfDay: Int

    /// Creates a schedule for this many minutes after local midnight.
    public init(minuteOfDay: Int) { self.minuteOfDay = minuteOfDay }

    /// Whether a backup is due. The first one is due at once, and one that was missed as soon as possible.
    /// - Parameters:
    ///   - last: The last good backup; nil if there is none.
    ///   - localTime: The local seconds since 1970; nil if the clock isn't set.
    ///   - uptime: For how long this node has had the job.
    public func isDue(after last: Last?, localTime: Int64?, uptime: Duration) -> Bool {
        guard let last else { return true }
        let isDayOver = last.age.map { $0 >= .seconds(Self.secondsPerDay) }
        guard let now = localTime else { return isDayOver ?? (uptime >= Self.clockTimeout) }
        guard let then = last.localTime, (0..<1 << 40).contains(then) else { return isDayOver ?? true }
        // A clock that jumps around must not cause a series of backups, which would replace the older ones.
        if let age = last.age, abs(now - then - age.components.seconds) > Self.maxDrift { return isDayOver == true }
        // A time in the future was wrong, and would stop backups until it comes.
        return night(of: now) > night(of: then) || then - now > Self.secondsPerDay
    }

    /// The delay before the next try: a minute, doubled for each failure in a row, and at most four hours.
    public static func backoff(afterFailures count: Int) -> Duration {
        count < 1 ? .zero : Backoff(from: .seconds(60), to: .seconds(4 * 3600)).delay(doublings: count - 1)
    }

    private func night(of localTime: Int64) -> Int64 { (localTime - Int64(minuteOfDay) * 60) / Self.secondsPerDay }
}
