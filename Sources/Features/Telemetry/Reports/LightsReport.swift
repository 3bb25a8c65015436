public import NodeCore

/// What a node's lights show.
///
/// Each pattern lists the milliseconds for which the light is on, off, on, off and so on, and then repeats. `[1000, 0]`
/// is always on, and `[0, 1000]` is always off.
public struct LightsReport: Codable, Hashable, Sendable {
    /// The signal's name, as in `NodeStatus.signal`.
    public var signal: String
    /// What the signal means. Commands and file names are in backticks.
    public var meaning: String
    /// The pattern of the green light.
    public var green: [Int]
    /// The pattern of the yellow light.
    public var yellow: [Int]
    /// The pattern of the red light.
    public var red: [Int]
    /// The pattern of the Pi's on-board activity light.
    public var act: [Int]
    /// Whether quiet hours keep the real lights off, whatever the patterns say.
    public var isDark: Bool

    /// Describes a signal.
    public init(_ signal: Signal, isDark: Bool) {
        let row = SignalTable.row(signal)
        (self.signal, meaning, self.isDark) = (Self.name(of: signal), row.meaning, isDark)
        (green, yellow) = (Self.durations(row.leds.green), Self.durations(row.leds.yellow))
        (red, act) = (Self.durations(row.leds.red), Self.durations(row.act))
    }

    /// Returns a signal's machine-readable name.
    public static func name(of signal: Signal) -> String {
        SignalTable.row(signal).name.split(separator: " ").joined(separator: "_")
    }

    private static func durations(_ pattern: BlinkPattern) -> [Int] {
        let times = (pattern.steps.first?.isOn == false ? [0] : []) + pattern.steps.map { Int($0.milliseconds) }
        return times.count.isMultiple(of: 2) ? times : times + [0]
    }

    enum CodingKeys: String, CodingKey {
        case signal, meaning, green, yellow, red, act
        case isDark = "dark"
    }
}
