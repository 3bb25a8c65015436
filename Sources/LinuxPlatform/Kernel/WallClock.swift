internal import CLinux
internal import Glibc

/// What the clocks of people show, as far as it is known: a Pi has no clock that goes on without power.
public enum WallClock {
    /// An instant (seconds since 1970) before which this program was not there: 30 November 2026.
    static let minValidTime = 1_796_000_000
    /// The same: what holds from then on holds now, whatever the clock says.
    public static let buildDate = Int64(minValidTime)
    /// Where systemd-timesyncd says whether it has set the clock: systemd-timesyncd.service(8).
    static let timesyncDirectory = "/run/systemd/timesync"

    /// Reads where the system is, once: a change of its time zone counts from the next start, daylight saving time at once.
    public static func loadTimeZone() { tzset() }

    /// Whether the clock has been set, so that it can be believed.
    public static var isSynchronized: Bool {
        isSynchronized(time(nil), kernelStatus: bramble_clock_is_synchronized(), timesyncDirectory: timesyncDirectory)
    }

    /// The minute of the day here (0 to 1439); nil if the clock has not been set.
    public static func minuteOfDay() -> Int? { isSynchronized ? minuteOfDay(at: time(nil)) : nil }

    /// What clocks show here, such as `23:14 CET`; nil if the clock has not been set.
    public static func formattedTime() -> String? {
        minuteOfDay() == nil ? nil : formattedTime(at: time(nil))
    }

    /// What clocks show here at an instant (seconds since 1970), with the name of their time.
    static func formattedTime(at time: time_t) -> String? {
        var time = time
        var parts = tm()
        guard let minute = minuteOfDay(at: time), localtime_r(&time, &parts) != nil, let zone = parts.tm_zone else {
            return nil
        }
        let numbers = [minute / 60, minute % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
        return "\(numbers[0]):\(numbers[1]) \(String(cString: zone))"
    }

    /// The minute of the day here (0 to 1439) at an instant (seconds since 1970).
    static func minuteOfDay(at time: time_t) -> Int? {
        var time = time
        var parts = tm()
        guard localtime_r(&time, &parts) != nil else { return nil }
        return Int(parts.tm_hour) * 60 + Int(parts.tm_min)
    }

    /// Whether a clock can be believed.
    /// - Parameter kernel: what the kernel says: 1 if it is kept in step, 0 if not, -1 where asking is forbidden, as in a
    ///   sandbox that protects the clock.
    static func isSynchronized(_ time: Int, kernelStatus: Int32, timesyncDirectory: String) -> Bool {
        guard time >= minValidTime else { return false }
        if access("\(timesyncDirectory)/synchronized", F_OK) == 0 { return true }
        return kernelStatus < 0 ? access(timesyncDirectory, F_OK) != 0 : kernelStatus == 1
    }
}
