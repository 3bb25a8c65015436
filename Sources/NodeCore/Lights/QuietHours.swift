/// Hours in which the lights stay dark, as by night: from one minute of the day to another, over midnight or not, by the
/// time that people's clocks show.
///
/// Where daylight saving time begins or ends, a minute that comes twice counts twice, and one that is left out not at all.
public struct QuietHours: Hashable, Sendable {
    /// The minute of the day (0 to 1439) with which they begin.
    public let start: Int
    /// The minute of the day (0 to 1439) with which they are over.
    public let end: Int
    /// Whether signals of trouble, those that light the red lamp, are shown all the same.
    public var showsFaults = false

    private static let minutesOfDay = 0..<1440

    /// Hours of these minutes; nil if a day has no such minute, or if they begin when they end.
    public init?(start: Int, end: Int) {
        guard Self.minutesOfDay.contains(start), Self.minutesOfDay.contains(end), start != end else { return nil }
        self.start = start
        self.end = end
    }

    /// Whether this minute of the day is one of them.
    public func contains(_ minute: Int) -> Bool {
        start < end ? (start..<end).contains(minute) : minute >= start || minute < end
    }

    /// Whether a signal is shown in them: when a person asks which node this is, and trouble if that is wanted.
    func shows(_ signal: Signal) -> Bool {
        signal == .identify || showsFaults && SignalTable.row(signal).lamps.red != .off
    }

    /// How things stand with them.
    public enum Status: Hashable, Sendable {
        /// None are wanted, or the signal is shown.
        case lit
        /// The lights are dark because of them.
        case dark
        /// It is not known what time it is: the lights show signals until it is.
        case unknownTime
    }
}
