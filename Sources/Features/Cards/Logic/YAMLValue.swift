/// A YAML document without tags. Every scalar but null is text, because Imager doesn't quote a host name such as `no`
/// or `007`.
enum YAMLValue: Hashable, Sendable {
    struct Field: Hashable, Sendable {
        let key: String
        let value: YAMLValue
    }

    case null
    case text(String)
    case list([YAMLValue])
    case table([Field])

    /// Parses a document whose root is a mapping, or that is empty.
    init(parsing text: String) throws(ImagerError) {
        try YAMLLimits.check(text)
        self = try YAMLParser.parse(text)
        guard self == .null || fields != nil else { throw ImagerError("it has no lines such as `name: value`") }
    }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    var fields: [Field]? { if case .table(let fields) = self { fields } else { nil } }

    /// The elements of a list. Any other value counts as a list of one, and null as an empty one.
    var elements: [YAMLValue] {
        switch self {
        case .null: []
        case .list(let elements): elements
        case .text, .table: [self]
        }
    }

    /// Whether this is one of the spellings of true in YAML 1.1.
    var isTrue: Bool { ["true", "yes", "on", "y"].contains(text?.lowercased()) }

    /// The value of a table's field; null if there is none.
    subscript(key: String) -> YAMLValue { fields?.first { $0.key == key }?.value ?? .null }
}
