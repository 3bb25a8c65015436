/// Stores a large value on the heap, with value semantics.
///
/// The compiler copies and destroys a struct field by field, and repeats that code for each type that contains it. A boxed
/// property costs one retain instead, and each mutation allocates.
@propertyWrapper
public enum Boxed<Value> {
    /// The storage.
    indirect case value(Value)

    /// Boxes a value.
    public init(wrappedValue: Value) { self = .value(wrappedValue) }

    /// The value.
    public var wrappedValue: Value {
        get {
            switch self {
            case .value(let value): value
            }
        }
        set { self = .value(newValue) }
    }
}

extension Boxed: Sendable where Value: Sendable {}
extension Boxed: Equatable where Value: Equatable {}
extension Boxed: Hashable where Value: Hashable {}

extension Boxed: Codable where Value: Codable {
    /// Decodes the plain value.
    public init(from decoder: any Decoder) throws {
        self = .value(try decoder.singleValueContainer().decode(Value.self))
    }

    /// Encodes the plain value.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(wrappedValue)
    }
}

extension KeyedDecodingContainer {
    /// Decodes a missing key as nil, as for an unboxed optional. Synthesized conformances select this overload.
    public func decode<Value: Codable>(_ type: Boxed<Value?>.Type, forKey key: Key) throws -> Boxed<Value?> {
        .value(try decodeIfPresent(Value.self, forKey: key))
    }
}

extension KeyedEncodingContainer {
    /// Omits nil, as for an unboxed optional. Synthesized conformances select this overload.
    public mutating func encode<Value: Codable>(_ box: Boxed<Value?>, forKey key: Key) throws {
        try encodeIfPresent(box.wrappedValue, forKey: key)
    }
}
