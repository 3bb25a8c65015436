internal import Settings
internal import Wire

/// Decodes the requests of commands and forms without the stray blanks that people type or paste.
public enum TypedInput {
    /// The fields in which blanks are significant: passwords, documents, search texts, and values of settings, which
    /// have their own rules.
    private static let verbatimFields: Set = [
        "password", "current_password", "text", "toml", "original", "value", "chain", "key", "keys",
    ]

    /// Returns the text of a field or a query parameter, trimmed unless its blanks are significant. A site may
    /// be its URL.
    public static func text(_ text: String, of field: String) -> String {
        switch field {
        case "site": Pasted.host(text.trimmed)
        default: verbatimFields.contains(field) ? text : text.trimmed
        }
    }

    /// Decodes JSON, and trims its strings at any depth.
    public static func decode<Value: Codable>(_ type: Value.Type, from bytes: some Sequence<UInt8>) throws -> Value {
        // Decoding as `Value` first drops unknown fields, whose nesting the sender controls.
        try trimming(JSONCoding.decode(type, from: bytes))
    }

    /// Trims a value's strings at any depth.
    static func trimming<Value: Codable>(_ value: Value) throws -> Value {
        let known = try JSONCoding.encode(value)
        guard known.contains(where: { $0 <= 0x20 || $0 >= 0x80 || $0 == UInt8(ascii: "\\") }) else { return value }
        let tree = try JSONCoding.decode(JSONValue.self, from: known)
        return try JSONCoding.decode(Value.self, from: JSONCoding.encode(trimmed(tree)))
    }

    private static func trimmed(_ value: JSONValue) -> JSONValue {
        switch value {
        case .string(let text): .string(text.trimmed)
        case .array(let elements): .array(elements.map(trimmed))
        case .object(let fields):
            .object(
                fields.reduce(into: [:]) {
                    $0[$1.key] = verbatimFields.contains($1.key) ? $1.value : trimmed($1.value)
                })
        case .null, .bool, .integer, .unsignedInteger, .number: value
        }
    }
}
