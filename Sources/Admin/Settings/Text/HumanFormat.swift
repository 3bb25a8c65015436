/// Formats durations, sizes, counts and lists for user-facing messages.
public enum HumanFormat {
    /// Formats a duration: `45 s`, `3 min 20 s`, `2 h 5 min`, `4 d 3 h`.
    public static func duration(seconds: UInt64) -> String {
        switch seconds {
        case ..<60: "\(seconds) s"
        case ..<3600: twoUnits(seconds / 60, "min", seconds % 60, "s")
        case ..<86400: twoUnits(seconds / 3600, "h", seconds % 3600 / 60, "min")
        default: twoUnits(seconds / 86400, "d", seconds % 86400 / 3600, "h")
        }
    }

    /// Formats a size in decimal units, with one decimal place below 100: `512 bytes`, `34.5 kB`, `1.2 MB`.
    public static func size(_ bytes: UInt64) -> String {
        guard bytes >= 1000 else { return count(bytes, "byte") }
        var unit = 0
        var tenths = bytes / 100
        let units = ["kB", "MB", "GB", "TB"]
        while tenths >= 10_000, unit < units.count - 1 {
            tenths /= 1000
            unit += 1
        }
        return tenths < 1000 ? "\(tenths / 10).\(tenths % 10) \(units[unit])" : "\(tenths / 10) \(units[unit])"
    }

    /// Formats a count with a singular or plural noun: `1 node`, `3 nodes`.
    public static func count(_ number: some BinaryInteger, _ noun: String) -> String {
        number == 1 ? "1 \(noun)" : "\(number) \(noun)s"
    }

    /// Joins words with commas and a final conjunction: `a`, `a and b`, `a, b and c`.
    public static func list(_ words: [String], _ conjunction: String = "and") -> String {
        guard words.count > 1, let last = words.last else { return words.first ?? "" }
        return words.dropLast().joined(separator: ", ") + " \(conjunction) " + last
    }

    private static func twoUnits(_ large: UInt64, _ unit: String, _ small: UInt64, _ smallUnit: String) -> String {
        small == 0 ? "\(large) \(unit)" : "\(large) \(unit) \(small) \(smallUnit)"
    }
}
