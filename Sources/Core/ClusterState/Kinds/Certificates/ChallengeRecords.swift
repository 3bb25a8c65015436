public import Wire

/// The TXT values that this cluster has added for DNS-01 challenges, and has yet to remove.
///
/// A value is listed before it is added, so any node can remove it after a takeover.
public struct ChallengeRecords: RecordValue {
    /// One TXT value.
    public struct Entry: Hashable, Sendable {
        /// The name of the TXT record.
        public let name: String
        /// The value.
        public let value: String
        /// The checksum of the URL of the order that needs the value.
        let order: UInt64

        /// Creates the entry for a value that `order` needs.
        public init(name: String, value: String, for order: Issuance.Order) {
            self.init(name: name, value: value, order: Checksum64.of(Array(order.url.utf8)))
        }

        init(name: String, value: String, order: UInt64) { (self.name, self.value, self.order) = (name, value, order) }
    }

    /// The first word of the records' names.
    public static let kind = "acme"
    /// The key of the only value of this type.
    public static let key = RecordKey<Self>("txt")
    /// The max number of entries, which is that of names in a certificate. They fit into the shared records.
    private static let maxCount = 100

    /// The values, oldest first.
    public private(set) var entries: [Entry] = []

    /// Creates an empty list.
    public init() {}

    /// Adds entries. One that an earlier order has added, too, now belongs to the new order.
    public mutating func add(_ added: [Entry]) {
        entries.removeAll { old in added.contains { ($0.name, $0.value) == (old.name, old.value) } }
        entries = Array((entries + added).suffix(Self.maxCount))
    }

    /// Removes entries whose values are gone from the DNS.
    public mutating func remove(_ removed: [Entry]) { entries.removeAll(where: removed.contains) }

    /// The entries that the order in progress doesn't need.
    public func unused(by order: Issuance.Order?) -> [Entry] {
        let checksum = order.map { Checksum64.of(Array($0.url.utf8)) }
        return entries.filter { $0.order != checksum }
    }

    /// Decodes the list.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            entries.append(
                Entry(name: try reader.readString(), value: try reader.readString(), order: try reader.readInteger()))
        }
    }

    /// Encodes the list.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(clamping: entries.count))
        for entry in entries {
            writer.writeString(entry.name)
            writer.writeString(entry.value)
            writer.writeInteger(entry.order)
        }
    }
}

extension RecordReplica {
    /// Modifies the list of TXT values on every node.
    public mutating func updateChallengeRecords(_ change: (inout ChallengeRecords) -> Void) {
        var list = records[ChallengeRecords.key] ?? ChallengeRecords()
        change(&list)
        write(list.entries.isEmpty ? nil : list, to: ChallengeRecords.key)
    }
}
