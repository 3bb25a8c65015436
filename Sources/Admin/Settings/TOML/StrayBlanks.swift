internal import Wire

/// Trims the names and values of settings. Files, commands, forms and stored values all pass through here.
package enum StrayBlanks {
    /// Returns a document or a section with its keys and strings trimmed, except where blanks are significant.
    package static func removing(from table: [String: TOMLNode]) -> [String: TOMLNode] {
        mapFields(table) { key, node in
            switch key {
            // Shell code, and places that hold data under their exact name.
            case "build", "command", "data", "prefix": node
            // The only secret of a provider that is a password.
            case "secret" where table["provider"]?.text?.trimmed == "dyndns2": node
            // `ProtectedArea.parsePath` trims it, and the check for duplicates needs the original.
            case "path" where table["users"] != nil: node
            case "env", "files": node.fields.map { .table(mapFields($0) { $1 }) } ?? node
            case "on_leader", "on_backup", "on_fault":
                node.elements.map { .array($0.prefix(1).map(removing) + $0.dropFirst()) } ?? node
            default: removing(from: node)
            }
        }
    }

    /// Returns a value with its strings trimmed.
    static func removing(from node: TOMLNode) -> TOMLNode {
        switch node {
        case .string(let text): .string(text.trimmed)
        case .array(let elements): .array(elements.map(removing))
        case .table(let fields): .table(removing(from: fields))
        case .integer, .float, .boolean, .dateTime: node
        }
    }

    /// Whether a component of a path starts or ends with a blank.
    static func occur(inPath path: String) -> Bool { path.split(separator: "/").contains { $0.trimmed != $0 } }

    /// Transforms the values and trims the keys. A key that would replace another one stays as it is.
    private static func mapFields(_ table: [String: TOMLNode], _ transform: (String, TOMLNode) -> TOMLNode) -> [String:
        TOMLNode]
    {
        table.sorted { $0.key < $1.key }.reduce(into: [:]) { result, field in
            let name = field.key.trimmed
            result[table[name] == nil && result[name] == nil ? name : field.key] = transform(name, field.value)
        }
    }
}
