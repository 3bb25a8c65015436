internal import ControlAPI

/// A decoder without input, which records the keys and types that it is asked for, and returns sample values.
final class ProbingDecoder: Decoder, SingleValueDecodingContainer {
    private struct Unsupported: Error {}

    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]
    private let builder: SchemaBuilder
    private var singleValue: JSONValue?
    private var properties: [String: JSONValue]?
    private var optionalKeys: Set<String> = []

    init(builder: SchemaBuilder) { self.builder = builder }

    /// The schema of what has been decoded.
    var schema: JSONValue {
        guard let properties else { return singleValue ?? SchemaBuilder.anything }
        let required = properties.keys.filter { !optionalKeys.contains($0) }.sorted()
        return .object([
            "type": .string("object"), "properties": .object(properties),
            "required": .array(required.map { .string($0) }),
        ])
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        properties = properties ?? [:]
        return KeyedDecodingContainer(KeyedContainer(decoder: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Unsupported() }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func decodeNil() -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let probe = builder.probe(type)
        singleValue = probe.schema
        guard let sample = probe.sample, let value = sample as? Value else { throw Unsupported() }
        return value
    }

    private struct KeyedContainer<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let decoder: ProbingDecoder
        let codingPath: [any CodingKey] = []
        let allKeys: [Key] = []

        /// Only a key that may be missing is asked for.
        func contains(_ key: Key) -> Bool {
            decoder.optionalKeys.insert(key.stringValue)
            return true
        }

        func decodeNil(forKey key: Key) -> Bool { false }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            let probe = decoder.builder.probe(type)
            decoder.properties?[key.stringValue] = probe.schema
            guard let sample = probe.sample, let value = sample as? Value else { throw Unsupported() }
            return value
        }

        func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
            decoder.optionalKeys.insert(key.stringValue)
            return try? decode(type, forKey: key)
        }

        func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type, forKey key: Key) throws
            -> KeyedDecodingContainer<Nested>
        { throw Unsupported() }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { throw Unsupported() }

        func superDecoder() throws -> any Decoder { throw Unsupported() }

        func superDecoder(forKey key: Key) throws -> any Decoder { throw Unsupported() }
    }
}
