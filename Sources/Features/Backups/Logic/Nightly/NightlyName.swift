/// The name of a nightly backup: `bramble-SERIES-NUMBER-DATE-TAG.tar.age`, such as
/// `bramble-0a1b2c3d-000012-2027-01-05-9f3e.tar.age`.
///
/// The number orders backups, because a Pi's clock may be wrong. The name is all that retention knows about a file.
public struct NightlyName: Hashable, Sendable, CustomStringConvertible {
    /// What is appended to the name until the file has been verified.
    public static let partialSuffix = ".partial"
    /// The highest number.
    public static let maxNumber = 999_999_999

    /// The fingerprint of the recovery key. It tells clusters apart that share a destination.
    public let series: String
    /// One more than the number of the backup before.
    public let number: Int
    /// The local date, in days since 1970; nil if the clock wasn't set, which is written as `undated`.
    public let day: Int?
    /// A random value, so that two nodes never write the same file.
    public let tag: UInt16

    private static let suffix = ".tar.age"
    /// The day of 9999-12-31.
    private static let maxDay = 2_932_896

    /// Creates a name.
    public init(series: String, number: Int, day: Int?, tag: UInt16) {
        (self.series, self.number, self.tag) = (series, min(max(number, 0), Self.maxNumber), tag)
        self.day = day.flatMap { (0...Self.maxDay).contains($0) ? $0 : nil }
    }

    /// Parses a name; nil unless Bramble would write it exactly like this.
    public init?(_ text: String) {
        let parts = text.dropLast(Self.suffix.count).split(separator: "-")
        guard parts.count >= 5, let number = Int(parts[2]), let tag = UInt16(parts[parts.count - 1], radix: 16),
            parts[1].utf8.count == 8,
            parts[1].utf8.allSatisfy({ (0x30...0x39).contains($0) || (0x61...0x66).contains($0) })
        else { return nil }
        let date = parts[3...].dropLast().compactMap { UInt16($0) }.map { Int($0) }
        let day = date.count == 3 ? Self.day(year: date[0], month: date[1], day: date[2]) : nil
        self.init(series: String(parts[1]), number: number, day: day, tag: tag)
        guard description.utf8.elementsEqual(text.utf8) else { return nil }
    }

    /// The date as `2027-01-05`; nil if there is none.
    public var date: String? {
        guard let day else { return nil }
        var year = 1970 + day / 366
        while Self.day(year: year + 1, month: 1, day: 1) <= day { year += 1 }
        let month = (1...12).last { Self.day(year: year, month: $0, day: 1) <= day } ?? 1
        let dayOfMonth = day - Self.day(year: year, month: month, day: 0)
        return "\(year)-\(Self.pad(String(month), 2))-\(Self.pad(String(dayOfMonth), 2))"
    }

    /// The file's name.
    public var description: String {
        let parts = [series, Self.pad(String(number), 6), date ?? "undated", Self.pad(String(tag, radix: 16), 4)]
        return "bramble-" + parts.joined(separator: "-") + Self.suffix
    }

    /// The days since 1970 of a Gregorian date. It counts years from March, so that a leap day ends its year.
    private static func day(year: Int, month: Int, day: Int) -> Int {
        let (year, month) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
        return year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469
    }

    private static func pad(_ digits: String, _ width: Int) -> String {
        String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
}
