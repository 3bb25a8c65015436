public import Wire

/// The shared records by name: a last-writer-wins map with tombstones.
public struct SharedRecords: Hashable, Sendable {
    /// The maximum number of records; further ones are rejected. A cluster usually has a few dozen.
    public static let maxCount = 2000

    private var byName: [String: SharedRecord] = [:]
    /// An order-independent hash of all records, for anti-entropy. Replicas with equal digests have the same records.
    public private(set) var digest: UInt64 = 0

    /// Creates an empty replica.
    public init() {}

    /// All records, including tombstones, sorted by name.
    public var all: [SharedRecord] { byName.values.sorted { $0.name < $1.name } }

    /// The number of records, including tombstones.
    public var count: Int { byName.count }

    /// The value with this name; nil if there is none or it was deleted.
    public subscript(name: String) -> [UInt8]? { byName[name]?.value }

    /// Returns the version of the record or tombstone with this name.
    func version(of name: String) -> SharedRecord.Version? { byName[name]?.version }

    /// Returns the values of one kind, without tombstones, sorted by name.
    public func values(of kind: String) -> [(name: String, value: [UInt8])] {
        byName.values.compactMap { record in
            guard record.name.utf8.starts(with: (kind + " ").utf8), let value = record.value else { return nil }
            return (record.name, value)
        }.sorted { $0.name < $1.name }
    }

    /// Returns the names of the tombstones of one kind.
    public func tombstoneNames(of kind: String) -> [String] {
        byName.values.filter { $0.value == nil && $0.name.utf8.starts(with: (kind + " ").utf8) }.map(\.name)
    }

    /// The tombstones that are subject to purging.
    var tombstones: Tombstones { Tombstones(byName.values) }

    /// Writes a value, or a tombstone if `value` is nil.
    /// - Returns: The record to broadcast; nil if nothing changed or the record does not fit.
    public mutating func set(_ name: String, to value: [UInt8]?, by node: NodeID, minCount: UInt64 = 0) -> SharedRecord?
    {
        let existing = byName[name]
        guard existing?.value != value else { return nil }
        // A name that is new here must also win over its purged tombstone, which an offline node may still have.
        let usesClock = Tombstones.isTombstone(name, value) || existing == nil && Tombstones.isPurgeable(name)
        let count = max(existing?.version.count ?? 0, usesClock ? tombstones.clock : 0) + 1
        let version = SharedRecord.Version(count: max(count, minCount), node: node)
        guard let record = SharedRecord(name, version, value), merge(record) else { return nil }
        return record
    }

    /// Merges a record, last writer wins. Returns false if nothing changed.
    @discardableResult
    public mutating func merge(_ record: SharedRecord) -> Bool {
        let existing = byName[record.name]
        if let existing, !record.supersedes(existing) { return false }
        guard existing != nil || byName.count < Self.maxCount else { return false }
        if let existing { digest ^= existing.digest }
        digest ^= record.digest
        byName[record.name] = record
        return true
    }

    /// Removes a record locally without a tombstone. The other nodes purge the same records on their own.
    public mutating func purge(_ name: String) {
        if let record = byName.removeValue(forKey: name) { digest ^= record.digest }
    }
}
