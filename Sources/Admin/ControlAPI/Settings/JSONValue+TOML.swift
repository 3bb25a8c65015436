internal import Settings

/// Translates the values of settings between JSON and TOML.
extension JSONValue {
    init(_ node: TOMLNode) {
        self =
            switch node {
            case .string(let text): .string(text)
            case .integer(let number): .integer(number)
            case .float(let number): number.isFinite ? .number(number) : .null
            case .boolean(let flag): .bool(flag)
            case .dateTime: .null
            case .array(let elements): .array(elements.map(JSONValue.init))
            case .table(let fields): .object(fields.mapValues(JSONValue.init))
            }
    }

    /// The value in TOML, which has no null: that is nil, and is left out of lists and tables.
    var tomlNode: TOMLNode? {
        switch self {
        case .null: nil
        case .bool(let flag): .boolean(flag)
        case .integer(let number): .integer(number)
        case .unsignedInteger(let number): .float(Double(number))
        case .number(let number): .float(number)
        case .string(let text): .string(text)
        case .array(let elements): .array(elements.compactMap(\.tomlNode))
        case .object(let fields): .table(fields.compactMapValues(\.tomlNode))
        }
    }
}
