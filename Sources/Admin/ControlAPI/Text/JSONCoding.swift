internal import FoundationEssentials

/// JSON encoding and decoding with Bramble's conventions: sorted keys, unescaped slashes, one line by default.
public enum JSONCoding {
    /// Encodes `value` as UTF-8 bytes.
    public static func encode(_ value: some Encodable, isPretty: Bool = false) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        if isPretty { encoder.outputFormatting.insert(.prettyPrinted) }
        return Array(try encoder.encode(value))
    }

    /// Encodes `value` as a string.
    public static func string(_ value: some Encodable, isPretty: Bool = false) throws -> String {
        String(decoding: try encode(value, isPretty: isPretty), as: UTF8.self)
    }

    /// Decodes a value from JSON bytes.
    public static func decode<Value: Decodable>(_ valueType: Value.Type, from bytes: some Sequence<UInt8>) throws
        -> Value
    {
        try JSONDecoder().decode(valueType, from: Data(bytes))
    }
}
