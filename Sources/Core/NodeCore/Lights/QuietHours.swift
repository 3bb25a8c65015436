/// A daily period of local time in which the lights stay dark. It may span midnight.
///
/// At a daylight saving change, a repeated minute counts twice and a skipped minute not at all.
public struct QuietHours: Hashable, Sendable {
    /// The first quiet minute of the day (0 to 1439).
    public let start: Int
    /// The minute of the day (0 to 1439) at which the period ends, exclusive.
    public let end: Int
    /// Whether fault signals, which use the red light, are shown even during quiet hours.
    public var showsFaults = false

    private static let minutesOfDay = 0..<1440

    /// Creates a period; nil if a minute is out of range or both are equal.
    public init?(start: Int, end: Int) {
        guard Self.minutesOfDay.contains(start), Self.minutesOfDay.contains(end), start != end else { return nil }
        self.start = start
        self.end = end
    }

    /// Whether the minute of the day is within the period.
    public func contains(_ minute: Int) -> Bool {
        start < end ? (start..<end).contains(minute) : minute >= start || minute < end
    }

    /// Whether a signal is shown during quiet hours: responses to a person always, and faults if `showsFaults` is set.
    func shows(_ signal: Signal) -> Bool {
        [.identify, .buttonHeld, .buttonRefused, .buttonPressed].contains(signal)
            || showsFaults && SignalTable.row(signal).leds.red != .off
    }

    /// The current effect of quiet hours on the lights.
    public enum Status: Hashable, Sendable {
        /// Quiet hours are not configured, or do not suppress the current signal.
        case lit
        /// Quiet hours keep the lights dark.
        case dark
        /// The time is unknown, so the lights work normally until it is set.
        case unknownTime
    }
}
