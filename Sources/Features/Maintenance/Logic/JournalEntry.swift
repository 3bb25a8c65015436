internal import ControlAPI

/// A line of `journalctl --output=json`: https://systemd.io/JOURNAL_EXPORT_FORMATS/
///
/// An app chooses its own `MESSAGE` and `PRIORITY`. A field is a string, an array of bytes if it isn't printable, null
/// if it is longer than 4 KB, or an array of these if it occurs twice.
struct JournalEntry: Decodable {
    private let cursor: String
    private let monotonicMicroseconds: String
    private let priority: JSONValue?
    private let message: JSONValue?

    private enum CodingKeys: String, CodingKey {
        case cursor = "__CURSOR"
        case monotonicMicroseconds = "__MONOTONIC_TIMESTAMP"
        case priority = "PRIORITY"
        case message = "MESSAGE"
    }

    /// Converts an entry of the current boot; nil if it is malformed. `bootMilliseconds` is the Unix time at which the
    /// monotonic clock was zero.
    static func logLine(_ json: String, bootMilliseconds: Int64) -> LogLine? {
        guard let entry = try? JSONCoding.decode(Self.self, from: json.utf8),
            let microseconds = Int64(entry.monotonicMicroseconds)
        else { return nil }
        // The sequence number in the cursor is short. The time alone may be the same for several entries.
        let sequenceNumber = entry.cursor.split(separator: ";").first { $0.hasPrefix("i=") }?.dropFirst(2).prefix(16)
        return LogLine(
            id: "\(microseconds)-\(sequenceNumber ?? "")", timeMilliseconds: bootMilliseconds &+ microseconds / 1000,
            level: level(of: text(of: entry.priority)),
            message: LogLine.sanitize(text(of: entry.message) ?? "(a line of more than 4 KB)"))
    }

    private static func text(of field: JSONValue?) -> String? {
        switch field {
        case .string(let text)?: return text
        case .array(let elements)?:
            let bytes = elements.compactMap { element -> UInt8? in
                if case .integer(let number) = element { UInt8(exactly: number) } else { nil }
            }
            return bytes.count == elements.count ? String(decoding: bytes, as: UTF8.self) : text(of: elements.first)
        default: return nil
        }
    }

    /// Maps a priority of syslog(3).
    private static func level(of priority: String?) -> LogLine.Level {
        switch priority {
        case "0", "1", "2", "3": .error
        case "4": .warning
        case "5": .notice
        case "7": .debug
        default: .info
        }
    }
}
