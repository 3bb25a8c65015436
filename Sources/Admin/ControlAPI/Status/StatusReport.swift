package import Registry

/// A node's complete status, as returned by `bramble status` and `/.bramble/api/status`.
///
/// It has the members of ``CoreStatus``, and the features' fields. In JSON, they all stand side by side. Their names
/// are stable: within one `version`, fields are added but never renamed or removed.
@dynamicMemberLookup
public struct StatusReport: Codable, Hashable, Sendable {
    /// The fields that the features declare.
    package static let featureFields = FeatureRegistry<any AnyStatusField>()

    /// The fields that belong to no feature.
    public var core: CoreStatus
    private var features: [String: AnyValue] = [:]

    /// Creates a report without the features' fields.
    public init(_ core: CoreStatus) { self.core = core }

    /// A member of ``core``.
    public subscript<Value>(dynamicMember member: WritableKeyPath<CoreStatus, Value>) -> Value {
        get { core[keyPath: member] }
        set { core[keyPath: member] = newValue }
    }

    /// A computed member of ``core``.
    public subscript<Value>(dynamicMember member: KeyPath<CoreStatus, Value>) -> Value { core[keyPath: member] }

    /// A feature's field; nil if the report lacks it.
    public subscript<Value>(field: StatusField<Value>) -> Value? {
        get { features[field.name]?.base as? Value }
        set { features[field.name] = newValue.map { AnyValue($0) } }
    }

    /// Decodes the core's fields and those of the registered features.
    public init(from decoder: any Decoder) throws {
        core = try CoreStatus(from: decoder)
        let container = try decoder.container(keyedBy: JSONKey.self)
        func decode<Field: AnyStatusField>(_ field: Field) throws -> AnyValue? {
            try container.decodeIfPresent(Field.Value.self, forKey: JSONKey(field.name)).map { AnyValue($0) }
        }
        for field in Self.featureFields.elements { features[field.name] = try decode(field) }
    }

    /// Encodes all fields into one object.
    public func encode(to encoder: any Encoder) throws {
        try core.encode(to: encoder)
        var container = encoder.container(keyedBy: JSONKey.self)
        for (name, value) in features {
            if let value = value.base as? any Encodable { try container.encode(value, forKey: JSONKey(name)) }
        }
    }
}

/// A ``StatusField`` of any type.
public protocol AnyStatusField: Sendable {
    /// The type of the field's value.
    associatedtype Value: Codable & Hashable & Sendable

    /// The field's name in JSON.
    var name: String { get }
}

/// A field that a feature adds to the status report.
public struct StatusField<Value: Codable & Hashable & Sendable>: AnyStatusField {
    /// The field's name in JSON.
    public let name: String

    /// Declares a field.
    public init(_ name: String) { self.name = name }
}
