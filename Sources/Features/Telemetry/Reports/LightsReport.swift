internal import FeatureKit
internal import NodeCore

/// What a node's lights show.
///
/// Each pattern lists the milliseconds for which the light is on, off, on, off and so on, and then repeats. `[1000, 0]`
/// is always on, and `[0, 1000]` is always off.
struct LightsReport: Codable, Hashable, Sendable {
    /// The signal's name, as in `NodeStatus.signal`.
    var signal: String
    /// What the signal means. Commands and file names are in backticks.
    var meaning: String
    /// The pattern of the green light.
    var green: [Int]
    /// The pattern of the yellow light.
    var yellow: [Int]
    /// The pattern of the red light.
    var red: [Int]
    /// The pattern of the Pi's on-board activity light.
    var act: [Int]
    /// Whether quiet hours keep the real lights off, whatever the patterns say.
    var isDark: Bool

    /// Describes a signal.
    init(_ signal: Signal, isDark: Bool) {
        let row = SignalTable.row(signal)
        (self.signal, meaning, self.isDark) = (signal.statusName, row.meaning, isDark)
        (green, yellow) = (Self.durations(row.leds.green), Self.durations(row.leds.yellow))
        (red, act) = (Self.durations(row.leds.red), Self.durations(row.act))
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
