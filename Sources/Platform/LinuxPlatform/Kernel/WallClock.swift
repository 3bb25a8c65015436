internal import CLinux
internal import Glibc

/// The wall-clock time, which may be unknown because a Pi has no battery-backed clock.
public enum WallClock {
    /// A lower bound for any valid time, in seconds since 1970: 30 November 2026, before which this program did not
    /// exist.
    static let minValidTime = 1_796_000_000
    /// `minValidTime` in Unix seconds: a date that is certainly in the past, for when the clock can't be trusted.
    public static let earliestValidDate = Int64(minValidTime)
    /// The directory where systemd-timesyncd records that it has set the clock: systemd-timesyncd.service(8).
    static let timesyncDirectory = "/run/systemd/timesync"

    /// Loads the system time zone. A zone change takes effect on the next start, daylight saving time immediately.
    public static func loadTimeZone() { tzset() }

    /// Whether the time is at least `minValidTime` and systemd-timesyncd or the kernel reports it as synchronized.
    ///
    /// If the kernel can't be queried and timesyncd is not in use, any such time is trusted.
    public static var isSynchronized: Bool {
        isSynchronized(time(nil), kernelStatus: bramble_clock_is_synchronized(), timesyncDirectory: timesyncDirectory)
    }

    /// The milliseconds since 1970; nil if the clock is not synchronized.
    public static var unixMilliseconds: Int64? { isSynchronized ? Int64(clamping: uncheckedMilliseconds) : nil }

    /// The milliseconds since 1970, even if the clock is not synchronized.
    public static var uncheckedMilliseconds: UInt64 {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        return UInt64(clamping: Int64(now.tv_sec) * 1000 + Int64(now.tv_nsec) / 1_000_000)
    }

    /// The seconds since 1970 plus the offset of the local time zone; nil if the clock is not synchronized.
    public static var localSeconds: Int64? {
        var (now, parts) = (time(nil), tm())
        guard isSynchronized, localtime_r(&now, &parts) != nil else { return nil }
        return Int64(now) + Int64(parts.tm_gmtoff)
    }

    /// The local minute of the day (0 to 1439); nil if the clock is not synchronized.
    public static func minuteOfDay() -> Int? { isSynchronized ? minuteOfDay(at: time(nil)) : nil }

    /// The local time, such as `23:14 CET`; nil if the clock is not synchronized.
    public static func formattedTime() -> String? {
        minuteOfDay() == nil ? nil : formattedTime(at: time(nil))
    }

    /// Formats a time (seconds since 1970) as local hours, minutes and zone abbreviation.
    static func formattedTime(at time: time_t) -> String? {
        var time = time
        var parts = tm()
        guard let minute = minuteOfDay(at: time), localtime_r(&time, &parts) != nil, let zone = parts.tm_zone else {
            return nil
        }
        let numbers = [minute / 60, minute % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "\(numbers[0]):\(numbers[1]) \(String(cString: zone))"
    }

    /// The local minute of the day (0 to 1439) for a time in seconds since 1970.
    static func minuteOfDay(at time: time_t) -> Int? {
        var time = time
        var parts = tm()
        guard localtime_r(&time, &parts) != nil else { return nil }
        return Int(parts.tm_hour) * 60 + Int(parts.tm_min)
    }

    /// Whether the clock can be trusted.
    /// - Parameter kernelStatus: 1 if the kernel reports the clock as synchronized, 0 if not, and -1 if the query is
    ///   forbidden, as in a sandbox that protects the clock.
    static func isSynchronized(_ time: Int, kernelStatus: Int32, timesyncDirectory: String) -> Bool {
        guard time >= minValidTime else { return false }
        if access("\(timesyncDirectory)/synchronized", F_OK) == 0 { return true }
        return kernelStatus < 0 ? access(timesyncDirectory, F_OK) != 0 : kernelStatus == 1
    }
}
