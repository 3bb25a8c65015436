internal import ControlAPI
internal import Settings

/// Checks that the hardware for the status LEDs is present: GPIO lines, or the board's activity (ACT) LED.
enum LightChecks {
    /// Checks the configured output against the entries of /dev (`devices`) and /sys/class/leds (`leds`).
    static func finding(
        _ output: Configuration.Lights.Output, devices: [String], leds: [String]
    ) -> Finding {
        let chips = devices.filter { $0.hasPrefix("gpiochip") }.sorted()
        let activityLED = leds.first { ["ACT", "led0", "default-on"].contains($0) }
        switch output {
        case .off: return .good("lights", "off")
        case .terminal: return .good("lights", "in the terminal where you start `bramble run`")
        case .gpio:
            return chips.isEmpty
                ? missingHardwareFinding(
                    "there is no GPIO chip in /dev", "Set [lights] output = \"auto\", or load the board's GPIO driver.")
                : .good("lights", "GPIO: \(chips.joined(separator: ", "))")
        case .act:
            return activityLED.map { .good("lights", "the board's own light, \($0)") }
                ?? missingHardwareFinding("there is no ACT light in /sys/class/leds", "Set [lights] output = \"auto\".")
        case .auto:
            if let activityLED {
                return .good(
                    "lights", "the board's own light, \(activityLED), and wired lights if an overlay names their lines")
            }
            if !chips.isEmpty { return .good("lights", "wired lights, if an overlay names their lines") }
            return missingHardwareFinding(
                "there is no GPIO chip and no ACT light",
                "If this machine has no lights, set [lights] output = \"off\".")
        }
    }

    private static func missingHardwareFinding(_ message: String, _ advice: String) -> Finding {
        .warning("lights", message, unaffected: "everything except the lights", advice: advice)
    }
}
