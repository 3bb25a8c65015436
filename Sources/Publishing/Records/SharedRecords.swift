public import Wire

/// All shared records that a node knows.
public struct SharedRecords: Hashable, Sendable {
    /// More are not taken in: a cluster has some dozens.
    public static let maxCount = 2000

    private var byName: [String: SharedRecord] = [:]
    /// Two nodes whose marks are equal have the same records.
    public private(set) var digest: UInt64 = 0

    /// None.
    public init() {}

    /// The records in the order of their names, the removed ones included.
    public var all: [SharedRecord] { byName.values.sorted { $0.name < $1.name } }

    /// How many there are, the removed ones included.
    public var count: Int { byName.count }

    /// The content under this name; nil if there is none, or not any more.
    public subscript(name: String) -> [UInt8]? { byName[name]?.value }

    /// The version of what is under this name, or was removed.
    func version(of name: String) -> SharedRecord.Version? { byName[name]?.version }

    /// The contents of this kind that are there, in the order of their names.
    public func values(of kind: String) -> [(name: String, value: [UInt8])] {
        byName.values.compactMap { record in
            guard record.name.utf8.starts(with: (kind + " ").utf8), let value = record.value else { return nil }
            return (record.name, value)
        }.sorted { $0.name < $1.name }
    }

    /// The names of this kind whose content was removed.
    func tombstoneNames(of kind: String) -> [String] {
        byName.values.filter { $0.value == nil && $0.name.utf8.starts(with: (kind + " ").utf8) }.map(\.name)
    }

    /// The removals that can be forgotten.
    var tombstones: Tombstones { Tombstones(byName.values) }

    /// Puts content under a name, or removes what is there.
    /// - Returns: what to tell the others; nil if nothing is different by it, or the record would be too large.
    public mutating func set(_ name: String, to value: [UInt8]?, by node: NodeID) -> SharedRecord? {
        let before = byName[name]
        guard before?.value != value else { return nil }
        // A name that is new here must also win against its own removal, which only an absent node may still have.
        let usesClock = Tombstones.isTombstone(name, value) || before == nil && Tombstones.isPurgeable(name)
        let count = max(before?.version.count ?? 0, usesClock ? tombstones.clock : 0) + 1
        let version = SharedRecord.Version(count: count, node: node)
        guard let record = SharedRecord(name, version, value), merge(record) else { return nil }
        return record
    }

    /// Takes in what another node has. False if it is no news.
    @discardableResult
    public mutating func merge(_ record: SharedRecord) -> Bool {
        let before = byName[record.name]
        if let before, !record.supersedes(before) { return false }
        guard before != nil || byName.count < Self.maxCount else { return false }
        if let before { digest ^= before.digest }
        digest ^= record.digest
        byName[record.name] = record
        return true
    }

    /// Forgets a record without a trace: the others do so, too, by themselves.
    public mutating func purge(_ name: String) {
        if let record = byName.removeValue(forKey: name) { digest ^= record.digest }
    }
}
