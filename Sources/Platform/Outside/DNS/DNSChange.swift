internal import Wire

/// Replaces the records of one name and type, optionally only if they still have the expected values.
public struct DNSChange: Hashable, Sendable {
    /// The max size of a TXT value, in bytes.
    public static let maxTextSize = 2000
    /// The max number of changes in a batch.
    public static let maxBatchSize = 100

    /// The new records. Without values, the record set is deleted.
    public let recordSet: DNSRecordSet
    /// The values that the record set must have now: empty if it must not exist, nil if any will do.
    public let expected: [String]?

    /// Creates a change. If `values` equals `expected`, it only guards the other changes of its batch.
    /// Providers raise `ttl` to their minimum.
    public init(name: String, type: DNSRecordType, ttl: Int, values: [String], expected: [String]? = nil) {
        recordSet = DNSRecordSet(name: name, type: type, ttl: ttl, values: values)
        self.expected = expected.map { DNSRecordSet.normalized($0, of: type) }
    }

    /// Throws `conflict` unless `values` are the expected ones.
    func checkExpected(against values: [String]) throws(DNSProviderError) {
        if let expected, expected != DNSRecordSet.normalized(values, of: recordSet.type) { throw .conflict }
    }

    /// The new TTL, within the range that a provider accepts.
    func ttl(atLeast minimum: Int) -> Int { min(max(recordSet.ttl, minimum), 86400) }

    /// Throws `refused` for a batch that no provider can apply.
    static func validate(_ changes: [DNSChange]) throws(DNSProviderError) {
        guard changes.count <= maxBatchSize else { throw .refused("more than \(maxBatchSize) records change at once") }
        var seen: Set<String> = []
        for set in changes.map(\.recordSet) {
            try DNSName.validate(set.name)
            let subject = "the \(set.type.rawValue) record of \(set.name)"
            guard seen.insert(subject).inserted else { throw .refused("\(subject) is changed twice") }
            let areValid = set.values.allSatisfy {
                set.type == .txt ? $0.utf8.count <= maxTextSize : IPAddress($0)?.isIPv4 == (set.type == .a)
            }
            guard areValid else { throw .refused("a value for \(subject) isn't valid") }
        }
    }
}
