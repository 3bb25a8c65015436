/// A point on the monotonic clock, in nanoseconds since an arbitrary origin.
///
/// Pure code receives instants and never reads a clock. The protocols never use wall-clock time, because a Pi has no
/// battery-backed clock.
public struct Instant: InstantProtocol, Hashable, Sendable, CustomStringConvertible {
    /// Nanoseconds since the clock's origin.
    public var nanoseconds: Int64

    /// An instant `nanoseconds` after the clock's origin.
    public init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    /// The clock's origin.
    public static let zero = Instant(nanoseconds: 0)

    /// Returns this instant plus `duration`. Saturates on overflow, so a deadline of "never" cannot wrap into the past.
    public func advanced(by duration: Duration) -> Instant {
        let (sum, overflow) = nanoseconds.addingReportingOverflow(duration.wholeNanoseconds)
        return Instant(nanoseconds: overflow ? (nanoseconds < 0 ? .min : .max) : sum)
    }

    /// The time from this instant to `other`; negative if `other` is earlier.
    public func duration(to other: Instant) -> Duration {
        Duration(attoseconds: (Int128(other.nanoseconds) - Int128(nanoseconds)) * 1_000_000_000)
    }

    /// The whole seconds from this instant to `now`; 0 if this instant is in the future.
    public func elapsedSeconds(to now: Instant) -> UInt64 {
        UInt64(max(0, duration(to: now).wholeNanoseconds / 1_000_000_000))
    }

    /// Whether `left` is earlier than `right`.
    public static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }

    /// Seconds since the clock's origin, to the millisecond, such as `12.345s`.
    public var description: String {
        let milliseconds = (nanoseconds / 1_000_000).magnitude
        let sign = nanoseconds < 0 && milliseconds > 0 ? "-" : ""
        return "\(sign)\(milliseconds / 1000).\(String(1000 + milliseconds % 1000).dropFirst())s"
    }
}

extension Duration {
    /// The duration in nanoseconds, saturated to 64 bits (292 years).
    public var wholeNanoseconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000) }
}
