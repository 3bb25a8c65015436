internal import Yams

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
        let root: Node?
        do { root = try Parser(yaml: text, resolver: .basic, encoding: .utf8).singleRoot() } catch {
            throw Self.redacted(error)
        }
        self = root.map(YAMLValue.init) ?? .null
        guard self == .null || fields != nil else { throw ImagerError("it has no lines such as `name: value`") }
    }

    private init(_ node: Node) {
        switch node {
        case .scalar(let scalar):
            let isNull = scalar.style == .plain && ["", "~", "null", "Null", "NULL"].contains(scalar.string)
            self = isNull ? .null : .text(scalar.string)
        case .sequence(let sequence): self = .list(sequence.map(YAMLValue.init))
        case .mapping(let mapping):
            self = .table(mapping.map { Field(key: $0.key.scalar?.string ?? "", value: YAMLValue($0.value)) })
        case .alias: self = .null
        }
    }

    /// Keeps only the position of a Yams error, whose description quotes the file.
    private static func redacted(_ error: any Error) -> ImagerError {
        switch error as? YamlError {
        case .scanner(_, _, let mark, _), .parser(_, _, let mark, _), .composer(_, _, let mark, _):
            ImagerError("line \(mark.line) isn't valid YAML. Check the quotes, and indent with spaces")
        case .duplicatedKeysInMapping(_, let context):
            ImagerError("the setting in line \(context.mark.line) is there twice")
        default: ImagerError("it has a character that YAML doesn't allow")
        }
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
