import ControlAPI

@testable import Dashboard

extension SchemaBuilder {
    /// The places at which a value differs from its schema. Unlike in JSON Schema, an undeclared field is one.
    func mismatches(_ value: JSONValue, _ schema: JSONValue?, at path: String = "")
        -> [String]
    {
        guard case .object(let rules)? = schema else { return [path + " is undeclared"] }
        if case .string(let reference)? = rules["$ref"] {
            let name = String(reference.dropFirst("#/components/schemas/".count))
            return mismatches(value, components[name], at: path)
        }
        if case .array(let cases)? = rules["enum"] { return cases.contains(value) ? [] : [path] }
        switch (value, rules["type"]) {
        case (.object(let fields), .string("object")?):
            guard case .object(let properties)? = rules["properties"], case .array(let required)? = rules["required"]
            else {
                return fields.flatMap { mismatches($1, rules["additionalProperties"], at: "\(path).\($0)") }
            }
            let missing = required.filter { !fields.keys.map(JSONValue.string).contains($0) }.map {
                "\(path) lacks \($0)"
            }
            return missing + fields.flatMap { mismatches($1, properties[$0], at: "\(path).\($0)") }
        case (.array(let items), .string("array")?):
            return items.flatMap { mismatches($0, rules["items"], at: path) }
        case (.string, .string("string")?), (.bool, .string("boolean")?), (.integer, .string("integer")?),
            (.integer, .string("number")?), (.number, .string("number")?), (_, nil):
            return []
        default: return [path]
        }
    }
}
