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
}
