internal import Wire

/// Parses and formats durations such as `20ms`, `1s` and `1.5s`.
public enum DurationFormat {
    /// Parses a number followed by optional spaces and a unit (`ms`, `s` or `min`); nil for anything else.
    ///
    /// Accepts at most nine digits before the decimal point and six after it, which is enough for any setting.
    public static func parse(_ text: String) -> Duration? {
        let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        let unit = text[number.endIndex...].drop { $0 == " " }
        let parts = number.split(separator: ".", omittingEmptySubsequences: false)
        guard let whole = parts.first, (1...9).contains(whole.count), parts.count <= 2 else { return nil }
        let fraction = parts.count == 2 ? parts[1] : "0"
        guard (1...6).contains(fraction.count), let units = Int64(whole), let millionths = Int64(padded(fraction))
        else {
            return nil
        }
        let nanosecondsPerUnit: Int64
        switch unit {
        case "ms": nanosecondsPerUnit = 1_000_000
        case "s": nanosecondsPerUnit = 1_000_000_000
        case "min": nanosecondsPerUnit = 60_000_000_000
        default: return nil
        }
        // Multiplied as a `Duration`, because nine digits of minutes overflow `Int64` nanoseconds.
        let wholePart = Duration.nanoseconds(nanosecondsPerUnit) * units
        return wholePart + .nanoseconds(millionths * (nanosecondsPerUnit / 1_000_000))
    }

    /// Formats centiseconds as in the configuration file: `20ms`, `1s`, `1.5s`.
    static func format(centiseconds: UInt16) -> String {
        if centiseconds < 100 { return "\(centiseconds)0ms" }
        let remainder = centiseconds % 100
        guard remainder > 0 else { return "\(centiseconds / 100)s" }
        let digits = remainder % 10 == 0 ? "\(remainder / 10)" : (remainder < 10 ? "0\(remainder)" : "\(remainder)")
        return "\(centiseconds / 100).\(digits)s"
    }

    /// Formats a duration as in the configuration file: in seconds if that is a whole number, else in milliseconds.
    public static func format(_ duration: Duration) -> String {
        let milliseconds = duration.wholeNanoseconds / 1_000_000
        return milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms"
    }

    /// Like ``format(_:)``, but keeps fractions of a millisecond, so that the result parses to the same duration.
    static func formatExactly(_ duration: Duration) -> String {
        let (milliseconds, nanoseconds) = duration.wholeNanoseconds.quotientAndRemainder(dividingBy: 1_000_000)
        guard nanoseconds > 0 else { return format(duration) }
        let digits = String(1_000_000 + nanoseconds).dropFirst().reversed().drop { $0 == "0" }.reversed()
        return "\(milliseconds).\(String(digits))ms"
    }

    /// Pads the digits after the decimal point to six, so that they are millionths.
    private static func padded(_ fraction: Substring) -> String {
        fraction + String(repeating: "0", count: 6 - fraction.count)
    }
}
