/// The type of a setting's value, with its limits.
public enum SettingType: Hashable, Sendable {
    /// `true` or `false`.
    case boolean
    /// A whole number in the range.
    case integer(ClosedRange<Int>)
    /// A duration in the range, written as a string such as `"20ms"`.
    case duration(ClosedRange<Duration>)
    /// A number of bytes in the range, written as a string such as `"64MB"`.
    case size(ClosedRange<Int>)
    /// One of these strings.
    case choice([String])
    /// A string.
    case string
    /// A list of strings.
    case list
    /// A string or a list of strings.
    case stringOrList
    /// An inline table with a string for each name.
    case table
    /// Any number of sections with these keys, each under a header such as this one.
    case sections(header: String, fields: [SettingField])
}

/// Reads and formats the values of one type of setting.
package struct SettingCodec<Value>: Sendable {
    package typealias Parser<Result> = @Sendable (TOMLNode) throws(SettingProblem) -> Result

    package let type: SettingType
    /// Reads a key; nil if it is missing or invalid.
    package let read: @Sendable (inout SettingReader, _ section: String, _ key: String, _ isSecret: Bool) -> Value?
    /// Returns the value in TOML syntax; nil to omit it from listings.
    package let format: @Sendable (Value) -> String?

    package init(
        type: SettingType, read: @escaping @Sendable (inout SettingReader, String, String, Bool) -> Value?,
        format: @escaping @Sendable (Value) -> String?
    ) { (self.type, self.read, self.format) = (type, read, format) }

    /// A value that is parsed as a whole. `format` returns TOML syntax.
    package static func value(
        _ type: SettingType, _ parse: @escaping Parser<Value>, format: @escaping @Sendable (Value) -> String?
    ) -> Self {
        Self(type: type, read: { $0.read($1, $2, isSecret: $3, parse) }, format: format)
    }

    /// A value that is written as a string. `text` returns it without quotes.
    package static func string(
        _ parse: @escaping Parser<Value>, as type: SettingType = .string, text: @escaping @Sendable (Value) -> String?
    ) -> Self {
        value(type, parse) { text($0).map { TOMLNode.string($0).line } }
    }

    /// A list of strings without duplicates, whose elements are parsed separately.
    package static func list<Element: Hashable & Sendable & CustomStringConvertible>(_ parse: @escaping Parser<Element>)
        -> Self
    where Value == [Element] {
        Self(type: .list, read: { $0.readList($1, $2, isSecret: $3, parse) }, format: { TOMLNode.list($0) })
    }

    /// A value that is nil unless the file sets it.
    package static func optional<Wrapped>(_ codec: SettingCodec<Wrapped>) -> Self where Value == Wrapped? {
        Self(type: codec.type, read: { codec.read(&$0, $1, $2, $3).map(Value.some) }) { $0.flatMap(codec.format) }
    }
}

extension SettingCodec where Value == Bool {
    package static var boolean: Self { value(.boolean, SettingParser.boolean) { "\($0)" } }
}

extension SettingCodec where Value == String {
    package static func string(_ parse: @escaping Parser<String>) -> Self { string(parse) { $0 } }
}

extension SettingCodec where Value == [String] {
    package static var command: Self { value(.list, SettingParser.command) { TOMLNode.list($0) } }
}

extension SettingCodec where Value: FixedWidthInteger & Sendable {
    package static func integer(_ range: ClosedRange<Value>) -> Self {
        value(
            .integer(Int(range.lowerBound)...Int(range.upperBound)),
            { node throws(SettingProblem) in try SettingParser.integer(node, in: range) }, format: { "\($0)" })
    }
}

extension SettingCodec where Value == UInt16 {
    package static var port: Self { integer(1...65535) }

    /// A VRRP advertisement interval, stored in centiseconds.
    package static var centiseconds: Self {
        string(SettingParser.advertisementInterval, as: .duration(.milliseconds(10) ... .milliseconds(40950))) {
            DurationFormat.format(centiseconds: $0)
        }
    }
}

extension SettingCodec where Value == Int {
    package static func size(_ range: ClosedRange<Int>) -> Self {
        string(
            { node throws(SettingProblem) in try SizeFormat.parse(node, in: range) }, as: .size(range),
            text: { SizeFormat.format($0) })
    }
}

extension SettingCodec where Value == Duration {
    package static func duration(from min: Duration, to max: Duration) -> Self {
        string(
            { node throws(SettingProblem) in try SettingParser.duration(node, in: min...max) },
            as: .duration(min...max), text: { DurationFormat.formatExactly($0) })
    }

    /// A timeout for web clients.
    package static var timeout: Self { duration(from: .seconds(1), to: .seconds(3600)) }
}

extension SettingCodec where Value: RawRepresentable & CaseIterable & Sendable, Value.RawValue == String {
    package static var choice: Self {
        string(
            { node throws(SettingProblem) in try SettingParser.enumCase(node, Value.self) },
            as: .choice(Value.allCases.map(\.rawValue)), text: { $0.rawValue })
    }
}

extension TOMLNode {
    /// Returns a value in TOML syntax, or nil if it is an empty string, list or table.
    package static func nonEmpty(_ text: String) -> String? { ["\"\"", "[]", "{}"].contains(text) ? nil : text }

    /// Formats values as a list of strings in TOML syntax.
    package static func list(_ values: [some CustomStringConvertible]) -> String {
        array(values.map { .string($0.description) }).line
    }
}
