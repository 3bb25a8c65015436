internal import Wire

/// The on/off sequence of one light, timed from the start of the signal.
public struct BlinkPattern: Hashable, Sendable {
    /// A period in which the light does not change.
    public struct Step: Hashable, Sendable {
        /// Whether the light is on.
        public let isOn: Bool
        /// The duration in milliseconds.
        public let milliseconds: Int64
    }

    /// The pattern's name in the signal table.
    public let name: String
    /// The steps of one cycle, which repeats forever. A single step means a constant level.
    public let steps: [Step]

    /// Creates a pattern from alternating on and off times in milliseconds.
    private init(_ name: String, onOff durations: Int64...) {
        self.name = name
        self.steps = durations.enumerated().map { Step(isOn: $0.offset.isMultiple(of: 2), milliseconds: $0.element) }
    }

    private init(_ name: String, steps: [Step]) {
        self.name = name
        self.steps = steps
    }

    /// Always off.
    public static let off = BlinkPattern("off", steps: [Step(isOn: false, milliseconds: 1000)])
    /// Always on.
    public static let steady = BlinkPattern("steady", onOff: 1000)
    /// Blinks once per second, for normal activity.
    public static let slow = BlinkPattern("slow blink", onOff: 500, 500)
    /// Blinks four times per second, to draw attention.
    public static let fast = BlinkPattern("fast blink", onOff: 125, 125)
    /// Two short flashes and a long pause.
    public static let heartbeat = BlinkPattern("heartbeat", onOff: 100, 150, 100, 1050)
    /// Three short flashes and a long pause.
    public static let tripleHeartbeat = BlinkPattern("limping heartbeat", onOff: 100, 150, 100, 150, 100, 1050)
    /// Lit for two seconds, dark for two.
    public static let long = BlinkPattern("long blink", onOff: 2000, 2000)
    /// A long flash and a short one.
    public static let longShort = BlinkPattern("long and short", onOff: 1000, 300, 200, 300)
    /// A long flash and three short ones.
    public static let longThreeShort = BlinkPattern("long and 3 short", onOff: 1000, 200, 100, 200, 100, 200, 100, 600)
    /// Lit, with a short dark moment twice a second.
    public static let fastWink = BlinkPattern("fast wink", onOff: 400, 100)
    /// Blinks ten times per second.
    public static let flicker = BlinkPattern("flicker", onOff: 50, 50)
    /// Lit, with a short dark moment every two seconds.
    public static let wink = BlinkPattern("wink", onOff: 1800, 200)

    /// Lit, with two short dark moments every two seconds.
    public static let doubleWink = BlinkPattern("double wink", onOff: 1400, 200, 200, 200)

    /// A blink code: `count` flashes, then a pause that is clearly longer than the gaps between them.
    public static func flashes(_ count: Int) -> BlinkPattern {
        let flash = [Step(isOn: true, milliseconds: 200), Step(isOn: false, milliseconds: 300)]
        let burst = Array(repeating: flash, count: max(count, 1)).flatMap { $0 }.dropLast()
        let name = count == 1 ? "1 flash" : "\(count) flashes"
        return BlinkPattern(name, steps: burst + [Step(isOn: false, milliseconds: 1800)])
    }

    /// Whether the light is on at `time` after the start of the signal.
    public func isOn(at time: Duration) -> Bool { position(at: time).step.isOn }

    /// The time of the next change, measured from the start of the signal; nil if the level is constant.
    public func nextChange(after time: Duration) -> Duration? {
        guard steps.count > 1 else { return nil }
        return .nanoseconds(position(at: time).end)
    }

    /// The step at `time`, and when it ends in nanoseconds.
    private func position(at time: Duration) -> (step: Step, end: Int64) {
        let now = max(time.wholeNanoseconds, 0)
        let period = steps.reduce(0) { $0 + $1.milliseconds } * 1_000_000
        var end = now - now % period
        for step in steps {
            end += step.milliseconds * 1_000_000
            if now < end { return (step, end) }
        }
        return (steps[0], end)
    }
}
