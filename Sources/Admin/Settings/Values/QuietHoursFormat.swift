internal import Wire
public import NodeCore

/// Parses and formats quiet hours, in which the status lights stay off: `22:00-07:00`, or `never`.
public enum QuietHoursFormat {
    /// Parses the setting; nil for `never`.
    package static func parse(_ node: TOMLNode) throws(SettingProblem) -> QuietHours? {
        let requirement = "must be two times, such as \"22:00-07:00\", or \"never\""
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        if text == "never" { return nil }
        let parts = text.split(separator: "-", omittingEmptySubsequences: false).map(\.trimmed)
        let minutes = parts.compactMap(parseTime)
        guard parts.count == 2, minutes.count == 2 else {
            throw SettingProblem(requirement, advice: "Write each time with four digits, from 00:00 to 23:59.")
        }
        guard let hours = QuietHours(start: minutes[0], end: minutes[1]) else {
            throw SettingProblem(
                "starts and ends at the same time", advice: "To keep the lights off, set output = \"off\".")
        }
        return hours
    }

    /// Formats quiet hours as in the configuration file.
    public static func format(_ hours: QuietHours?) -> String {
        hours.map { "\(formatTime($0.start))-\(formatTime($0.end))" } ?? "never"
    }

    /// Formats minutes since midnight as a time of day: `07:00`.
    public static func formatTime(_ minute: Int) -> String { "\(twoDigits(minute / 60)):\(twoDigits(minute % 60))" }

    private static func twoDigits(_ number: Int) -> String { (number < 10 ? "0" : "") + "\(number)" }

    /// Parses `HH:MM` into minutes since midnight; nil if it is malformed.
    package static func parseTime(_ text: String) -> Int? {
        let bytes = Array(text.utf8)
        let digits = [0, 1, 3, 4].compactMap { bytes.count == 5 ? Int(bytes[$0]) - 0x30 : nil }
        guard digits.count == 4, digits.allSatisfy((0...9).contains), bytes[2] == UInt8(ascii: ":") else { return nil }
        let (hour, minute) = (digits[0] * 10 + digits[1], digits[2] * 10 + digits[3])
        return hour < 24 && minute < 60 ? hour * 60 + minute : nil
    }
}
