public import Wire

/// A type whose values are replicated to every node as shared records.
public protocol RecordValue: Hashable, Sendable {
    /// The first word of the records' names.
    static var kind: String { get }
    /// Whether a value is split over up to 40 records, which allows 35 KB. Otherwise it must fit into 900 bytes.
    ///
    /// The default is true. It decides the records' names, so it can never change for a kind.
    static var isMultipart: Bool { get }
    /// Whether the later of two concurrent writes wins, as it must for a person's decisions.
    ///
    /// The default is false, for values that a node derives and corrects itself. They are removed often, and
    /// ``Tombstones`` needs their versions to be a logical clock.
    static var isOrderedByTime: Bool { get }

    /// Decodes a value. Trailing bytes come from a newer version and are ignored.
    init(from reader: inout ByteReader) throws(DecodeError)
    /// Encodes the value.
    func write(to writer: inout ByteWriter)
}

extension RecordValue {
    /// Values may be large, unless a kind opts out.
    public static var isMultipart: Bool { true }
    /// Versions count the writes, unless a kind opts in.
    public static var isOrderedByTime: Bool { false }
}

/// The key of one replicated value, which also fixes the value's type.
public struct RecordKey<Value: RecordValue>: Hashable, Sendable {
    /// Identifies the value among those of its kind. Kind and ID together may have 76 bytes.
    public let id: String

    /// Creates a key.
    public init(_ id: String) { self.id = id }

    /// The name of the underlying record, or the common prefix of its parts.
    var name: String { "\(Value.kind) \(id)" }
}

extension SharedRecords {
    /// The value for a key; nil if there is none, or it is incomplete or malformed.
    public subscript<Value>(key: RecordKey<Value>) -> Value? {
        guard let bytes = Value.isMultipart ? multipartValue(key.name) : self[key.name] else { return nil }
        var reader = ByteReader(bytes)
        return try? Value(from: &reader)
    }

    /// Returns all values of a kind.
    public func values<Value>(of type: Value.Type) -> [RecordKey<Value>: Value] {
        let suffix = Value.isMultipart ? " 0" : ""
        var found: [RecordKey<Value>: Value] = [:]
        for (name, _) in values(of: Value.kind) where name.hasSuffix(suffix) {
            let id = name.utf8.dropFirst(Value.kind.utf8.count + 1).dropLast(suffix.utf8.count)
            let key = RecordKey<Value>(String(decoding: id, as: UTF8.self))
            found[key] = self[key]
        }
        return found
    }
}
