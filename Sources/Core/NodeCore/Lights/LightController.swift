public import Wire

/// Converts the current signal into on/off levels over time.
///
/// It has no clock or output: the control loop calls `levels(at:)` at `nextDeadline` and drives the hardware.
public struct LightController: Hashable, Sendable {
    /// Which lights are lit.
    public struct Levels: Hashable, Sendable {
        /// The three lights of the default wiring.
        public let leds: StatusLEDs<Bool>
        /// The Pi's on-board activity (ACT) LED, for a board with no LEDs wired.
        public let act: Bool

        /// All lights off.
        public static let dark = Levels(leds: StatusLEDs(green: false, yellow: false, red: false), act: false)
    }

    /// The current signal.
    public private(set) var signal: Signal
    /// When the signal started. Its patterns are timed from this instant.
    public private(set) var since: Instant
    /// When to call `levels(at:)` next; nil if the levels are constant. Due immediately after a new signal.
    public private(set) var nextDeadline: Instant?

    /// The hours in which the lights stay dark; nil for none.
    public private(set) var quietHours: QuietHours?
    /// The local time as minute of the day; nil while it is unknown.
    private var minute: Int?

    /// Shows `signal` from `now` on.
    public init(_ signal: Signal = .starting, at now: Instant) {
        self.signal = signal
        since = now
        nextDeadline = now
    }

    /// Shows `signal` from `now` on. If it is already shown, its patterns are not restarted.
    public mutating func show(_ signal: Signal, at now: Instant) {
        guard signal != self.signal else { return }
        (self.signal, since, nextDeadline) = (signal, now, now)
    }

    /// Sets the hours in which the lights stay dark; nil for none.
    public mutating func setQuietHours(to hours: QuietHours?, at now: Instant) {
        quietHours = hours
        nextDeadline = now
    }

    /// Updates the local minute of the day (0 to 1439). Nil means that the clock is not set, as after booting a board
    /// without a battery; quiet hours then do not apply.
    public mutating func update(minuteOfDay minute: Int?, at now: Instant) {
        let before = quietHoursStatus
        self.minute = minute
        if quietHoursStatus != before { nextDeadline = now }
    }

    /// Whether quiet hours currently keep the lights dark.
    public var quietHoursStatus: QuietHours.Status {
        guard let quietHours else { return .lit }
        guard let minute else { return .unknownTime }
        return quietHours.contains(minute) && !quietHours.shows(signal) ? .dark : .lit
    }

    /// Returns the levels at `now`, even if called late, and sets `nextDeadline` to the next change.
    public mutating func levels(at now: Instant) -> Levels {
        guard quietHoursStatus != .dark else {
            nextDeadline = nil
            return .dark
        }
        let row = SignalTable.row(signal)
        let time = since.duration(to: now)
        let patterns = [row.leds.green, row.leds.yellow, row.leds.red, row.act]
        nextDeadline = patterns.compactMap { $0.nextChange(after: time) }.min().map { since.advanced(by: $0) }
        return Levels(
            leds: StatusLEDs(
                green: row.leds.green.isOn(at: time), yellow: row.leds.yellow.isOn(at: time),
                red: row.leds.red.isOn(at: time)),
            act: row.act.isOn(at: time))
    }
}
