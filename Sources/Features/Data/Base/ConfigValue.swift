internal import ControlAPI

/// A JSON value that is written as a literal. The engines read YAML, of which JSON is a subset.
indirect enum ConfigValue: Equatable, Sendable {
    case text(String)
    case number(Int)
    case flag(Bool)
    case list([Self])
    case table([String: Self])

    /// etcd takes keys and values in this form.
    static func base64(_ text: String) -> Self { .text(DataHelper.encode(text)) }

    /// The same value always gives the same text.
    var json: String {
        switch self {
        case .text(let text): (try? JSONCoding.string(text)) ?? "null"
        case .number(let number): "\(number)"
        case .flag(let flag): "\(flag)"
        case .list(let values): "[\(values.map(\.json).joined(separator: ", "))]"
        case .table(let fields):
            "{\(fields.sorted { $0.key < $1.key }.map { "\(Self.text($0).json): \($1.json)" }.joined(separator: ", "))}"
        }
    }
}

extension ConfigValue: ExpressibleByStringInterpolation, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    init(stringLiteral value: String) { self = .text(value) }
    init(integerLiteral value: Int) { self = .number(value) }
    init(booleanLiteral value: Bool) { self = .flag(value) }
    init(arrayLiteral elements: Self...) { self = .list(elements) }
    init(dictionaryLiteral elements: (String, Self)...) { self = .table(Dictionary(elements) { $1 }) }
}
