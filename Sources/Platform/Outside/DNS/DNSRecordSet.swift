internal import Wire

/// All records of one name and type (an RRset).
public struct DNSRecordSet: Hashable, Sendable {
    /// The name, in lower case and without the final dot.
    public let name: String
    /// The type of the records.
    public let type: DNSRecordType
    /// The time to live, in seconds. Cloudflare reports 1 for "automatic".
    public let ttl: Int
    /// Addresses as `IPAddress` prints them, or texts without quotes. Sorted and unique. A text can hold anything, so
    /// escape it before it is shown.
    public let values: [String]

    /// Creates a record set, and normalizes its name and values.
    public init(name: String, type: DNSRecordType, ttl: Int, values: [String]) {
        self.name = DNSName.normalized(name)
        self.type = type
        self.ttl = ttl
        self.values = Self.normalized(values, of: type)
    }

    static func normalized(_ values: [String], of type: DNSRecordType) -> [String] {
        Set(type == .txt ? values : values.map { IPAddress($0)?.description ?? $0 }).sorted()
    }
}
