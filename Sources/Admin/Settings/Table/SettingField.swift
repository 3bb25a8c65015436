/// One key of a repeated section, such as `port` in `[[app]]`. The section's row has its scope and `needsRestart`.
public struct SettingField: Hashable, Sendable {
    /// The key in the section.
    public let key: String
    /// The type of the value.
    public let type: SettingType
    /// Whether every section must have the key.
    public let isRequired: Bool
    /// Whether the value must never be displayed.
    public let isSecret: Bool
    /// What the key does, in Markdown, with links relative to `docs/`.
    public let help: String
    /// The default in words, if it isn't a fixed value.
    public let defaultDescription: String?
    /// The fixed default in TOML syntax, from the initial value of the property; nil if there is none or it is empty.
    public fileprivate(set) var defaultValue: String?
    /// The value in the shipped `bramble.toml`, and in the advice if a required key is missing; nil to omit the key.
    let example: String?
}

/// Binds a `SettingField` to a property of `Element`, the type that stores one section.
package struct SectionField<Element>: Sendable {
    package let field: SettingField
    /// Reads the key from `section` into the element, which keeps its default if the key is missing or invalid.
    let read: @Sendable (inout Element, inout SettingReader, _ section: String) -> Void
    let format: @Sendable (Element) -> String?

    package init<Value>(
        _ key: String, _ property: any WritableKeyPath<Element, Value> & Sendable, _ codec: SettingCodec<Value>,
        isRequired: Bool = false, isSecret: Bool = false, defaultDescription: String? = nil, example: String? = nil,
        help: String
    ) {
        field = SettingField(
            key: key, type: codec.type, isRequired: isRequired, isSecret: isSecret, help: help,
            defaultDescription: defaultDescription, example: example)
        read = { if let value = codec.read(&$1, $2, key, isSecret) { $0[keyPath: property] = value } }
        format = { codec.format($0[keyPath: property]) }
    }
}

extension SettingType {
    /// The type of a repeated section. `defaults` is a section in which no key is set.
    static func sections<Element>(_ header: String, _ bindings: [SectionField<Element>], defaults: Element?) -> Self {
        var fields = bindings.map(\.field)
        for index in fields.indices where !fields[index].isRequired && fields[index].defaultDescription == nil {
            fields[index].defaultValue = defaults.flatMap(bindings[index].format).flatMap(TOMLNode.nonEmpty)
        }
        return .sections(header: header, fields: fields)
    }
}

extension SettingReader {
    /// Reads the keys of one repeated section on top of `defaults`, then reports the required keys that are missing.
    package mutating func read<Element>(_ bindings: [SectionField<Element>], in section: String, defaults: Element)
        -> Element
    {
        var element = defaults
        for binding in bindings { binding.read(&element, &self, section) }
        for field in bindings.map(\.field) where field.isRequired && !hasKey(section, field.key) {
            let advice = field.example.map { "Add it, such as \(field.key) = \($0)." }
            report("\(section).\(field.key)", nil, SettingProblem("is missing", advice: advice))
        }
        return element
    }
}
