internal import ControlAPI

/// Derives JSON schemas from `Decodable` types, by recording what their initializers ask a decoder for.
///
/// To get past a required field, the decoder must return a value for it, so each probe also makes a sample value.
final class SchemaBuilder {
    /// A type's schema, and a sample value of it if one could be made.
    typealias Probe = (schema: JSONValue, sample: Any?)

    /// The schemas of the objects by name, for `#/components/schemas`.
    private(set) var components: [String: JSONValue] = [:]
    /// The types whose schemas are incomplete, because their initializers have refused the samples.
    private(set) var incompleteTypes: [String] = []
    private var probes: [ObjectIdentifier: Probe] = [:]

    /// The schema that every value matches.
    static let anything = JSONValue.object([:])

    func schema(of type: any Decodable.Type) -> JSONValue { probe(type).schema }

    func probe(_ type: any Decodable.Type) -> Probe {
        if let known = probes[ObjectIdentifier(type)] { return known }
        if let type = type as? any SchemaDescribed.Type { return type.probe(with: self) }
        if let type = type as? any FixedWidthInteger.Type { return Self.probeInteger(type) }
        if let type = type as? any (CaseIterable & Encodable).Type { return Self.probeCases(type) }
        return probeInitializer(type)
    }

    private static func probeInteger<Value: FixedWidthInteger>(_ type: Value.Type) -> Probe {
        var schema: [String: JSONValue] = ["type": .string("integer")]
        if !Value.isSigned || Value.bitWidth < 64 { schema["minimum"] = .integer(Int64(clamping: Value.min)) }
        if Value.bitWidth < 64 { schema["maximum"] = .integer(Int64(clamping: Value.max)) }
        return (.object(schema), Value.zero)
    }

    private static func probeCases<Value: CaseIterable & Encodable>(_ type: Value.Type) -> Probe {
        let cases = try? JSONCoding.decode(JSONValue.self, from: JSONCoding.encode(Array(Value.allCases)))
        return (cases.map { .object(["enum": $0]) } ?? anything, Value.allCases.first)
    }

    private func probeInitializer(_ type: any Decodable.Type) -> Probe {
        let name = unusedName(for: type)
        let reference = JSONValue.strings(["$ref": "#/components/schemas/\(name)"])
        // A recursive type finds this reference.
        (probes[ObjectIdentifier(type)], components[name]) = ((reference, nil), Self.anything)
        let decoder = ProbingDecoder(builder: self)
        let sample: Any? = try? type.init(from: decoder)
        if sample == nil { incompleteTypes.append(name) }
        (probes[ObjectIdentifier(type)], components[name]) = ((reference, sample), decoder.schema)
        return (reference, sample)
    }

    /// The type's name with those of the types around it, such as `AppStatusUpstream`.
    private func unusedName(for type: any Decodable.Type) -> String {
        let parts = String(reflecting: type).split(separator: ".").dropFirst().filter { !$0.hasPrefix("(") }
        var name = String(parts.joined().filter { $0.isLetter || $0.isNumber })
        while components[name] != nil { name += "_" }
        return name
    }
}

/// A type whose schema can't be derived from its initializer.
protocol SchemaDescribed {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe
}

extension String: SchemaDescribed {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe { (.strings(["type": "string"]), "") }
}

extension Bool: SchemaDescribed {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe { (.strings(["type": "boolean"]), false) }
}

extension Double: SchemaDescribed {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe { (.strings(["type": "number"]), 0.0) }
}

extension JSONValue: SchemaDescribed {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe { (SchemaBuilder.anything, JSONValue.null) }
}

extension Optional: SchemaDescribed where Wrapped: Decodable {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe {
        let choices = [builder.schema(of: Wrapped.self), .strings(["type": "null"])]
        return (.object(["anyOf": .array(choices)]), .some(Self.none as Any))
    }
}

extension Array: SchemaDescribed where Element: Decodable {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe {
        (.object(["type": .string("array"), "items": builder.schema(of: Element.self)]), Self())
    }
}

extension Dictionary: SchemaDescribed where Key == String, Value: Decodable {
    static func probe(with builder: SchemaBuilder) -> SchemaBuilder.Probe {
        (.object(["type": .string("object"), "additionalProperties": builder.schema(of: Value.self)]), Self())
    }
}
