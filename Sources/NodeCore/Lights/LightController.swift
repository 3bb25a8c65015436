public import Wire

/// Turns the signal that is shown into levels of lights over time. No output, no clock: the control loop asks for the
/// levels when `nextDeadline` has come, and drives whatever lights there are.
public struct LightController: Hashable, Sendable {
    /// Which lights are lit.
    public struct Levels: Hashable, Sendable {
        /// The three lights of the default wiring.
        public let lamps: Lamps<Bool>
        /// The ACT light, for a board with nothing wired.
        public let act: Bool

        /// None.
        public static let dark = Levels(lamps: Lamps(green: false, yellow: false, red: false), act: false)
    }

    /// What is shown.
    public private(set) var signal: Signal
    /// Since when it is shown: its patterns begin here.
    public private(set) var since: Instant
    /// When to ask for the levels again; nil if they never change by themselves. At once after a new signal.
    public private(set) var nextDeadline: Instant?

    /// The hours in which the lights stay dark; nil for none.
    public private(set) var quietHours: QuietHours?
    /// The minute of the day, by the clocks of people; nil while that is not known.
    private var minute: Int?

    /// Shows `signal` from `now` on.
    public init(_ signal: Signal = .starting, at now: Instant) {
        self.signal = signal
        since = now
        nextDeadline = now
    }

    /// Shows `signal` from `now` on. If it is shown already, its patterns go on undisturbed.
    public mutating func show(_ signal: Signal, at now: Instant) {
        guard signal != self.signal else { return }
        (self.signal, since, nextDeadline) = (signal, now, now)
    }

    /// Keeps the lights dark in these hours from now on; nil for none.
    public mutating func setQuietHours(to hours: QuietHours?, at now: Instant) {
        quietHours = hours
        nextDeadline = now
    }

    /// It is this minute of the day (0 to 1439) where the node is; nil if the clock has not been set, as after the start of
    /// a board without a battery: then no hour is quiet.
    public mutating func update(minuteOfDay minute: Int?, at now: Instant) {
        let before = quietHoursStatus
        self.minute = minute
        if quietHoursStatus != before { nextDeadline = now }
    }

    /// Whether the lights are dark because of the hour.
    public var quietHoursStatus: QuietHours.Status {
        guard let quietHours else { return .lit }
        guard let minute else { return .unknownTime }
        return quietHours.contains(minute) && !quietHours.shows(signal) ? .dark : .lit
    }

    /// The levels now, however late it is asked; sets `nextDeadline` to the next change.
    public mutating func levels(at now: Instant) -> Levels {
        guard quietHoursStatus != .dark else {
            nextDeadline = nil
            return .dark
        }
        let row = SignalTable.row(signal)
        let time = since.duration(to: now)
        let patterns = [row.lamps.green, row.lamps.yellow, row.lamps.red, row.act]
        nextDeadline = patterns.compactMap { $0.nextChange(after: time) }.min().map { since.advanced(by: $0) }
        return Levels(
            lamps: Lamps(
                green: row.lamps.green.level(at: time), yellow: row.lamps.yellow.level(at: time),
                red: row.lamps.red.level(at: time)),
            act: row.act.level(at: time))
    }
}
