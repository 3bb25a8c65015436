internal import Glibc
public import Wire

/// The kernel's monotonic clock, which never jumps and is unrelated to the date.
public enum MonotonicClock {
    /// The current CLOCK_MONOTONIC time, in nanoseconds since roughly boot.
    public static func now() -> Instant {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }

    /// The processor time that the calling thread has used.
    public static func threadTime() -> Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }

    /// The seconds since the machine was powered on: CLOCK_BOOTTIME, which includes suspension.
    public static func secondsSinceBoot() -> UInt64 {
        var time = timespec()
        return clock_gettime(CLOCK_BOOTTIME, &time) == 0 ? UInt64(clamping: time.tv_sec) : .max
    }
}
