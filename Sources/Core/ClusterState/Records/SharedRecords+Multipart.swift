internal import Wire

/// Multipart values, which are too long for one record and are split into `certificate 0`, `certificate 1` and so on.
///
/// Each part starts with the value's checksum and part count, so a value is visible only when it is complete, in
/// whatever order the parts arrive. All parts of a value have the same version, so after concurrent writes all nodes
/// converge on one of the values.
extension SharedRecords {
    /// The maximum number of parts of one value.
    static let maxParts = 40
    /// The payload of one part, after the header of checksum (8 bytes) and part count (1).
    private static let partPayloadBytes = SharedRecord.maxValueLength - 9

    private static func partName(_ name: String, _ index: Int) -> String { "\(name) \(index)" }

    /// Returns the reassembled value; nil if there is none or a part is still missing.
    func multipartValue(_ name: String) -> [UInt8]? {
        guard let first = self[Self.partName(name, 0)], first.count >= 9, (1...Self.maxParts).contains(Int(first[8]))
        else { return nil }
        var value = Array(first.dropFirst(9))
        for index in 1..<max(1, Int(first[8])) {
            guard let part = self[Self.partName(name, index)], part.starts(with: first.prefix(9)) else { return nil }
            value += part.dropFirst(9)
        }
        var checksumReader = ByteReader(first.prefix(8))
        return (try? checksumReader.readInteger(UInt64.self)) == Checksum64.of(value) ? value : nil
    }

    /// Whether parts of a longer, concurrently written value are left over.
    ///
    /// Parts that are newer than the current value don't count: they belong to the next value, whose other parts are in
    /// flight.
    func hasOrphanedParts(of name: String) -> Bool {
        guard multipartValue(name) != nil, let count = self[Self.partName(name, 0)]?[8],
            let current = version(of: Self.partName(name, 0))
        else { return false }
        let extraParts = (Int(count)..<Self.maxParts).map { Self.partName(name, $0) }.filter { self[$0] != nil }
        return !extraParts.isEmpty && extraParts.allSatisfy { version(of: $0).map { $0 < current } ?? false }
    }

    /// Writes a multipart value, or deletes it if `value` is nil. No part of the previous value remains.
    /// - Returns: The records to broadcast; empty if nothing changed or the value is too long.
    mutating func set(_ name: String, toMultipart value: [UInt8]?, by node: NodeID, minCount: UInt64 = 0)
        -> [SharedRecord]
    {
        if value == multipartValue(name), value != nil, !hasOrphanedParts(of: name) { return [] }
        let parts = value.map(Self.parts) ?? []
        guard parts.count <= Self.maxParts else { return [] }
        let names = (0..<Self.maxParts).map { Self.partName(name, $0) }
        let oldVersions = names.map { version(of: $0) }
        let newRecordCount = parts.indices.count { oldVersions[$0] == nil }
        guard count + newRecordCount <= Self.maxCount else { return [] }
        // As in `set(_:to:by:)`: tombstones advance the clock, and new parts must win over purged tombstones.
        let clock = Tombstones.isPurgeable(name) ? tombstones.clock : 0
        let nextVersion = SharedRecord.Version(
            count: max(oldVersions.reduce(clock) { max($0, $1?.count ?? 0) } + 1, minCount), node: node)
        return names.indices.compactMap { index in
            let part = index < parts.count ? parts[index] : nil
            guard part != nil || self[names[index]] != nil,
                let record = SharedRecord(names[index], nextVersion, part), merge(record)
            else { return nil }
            return record
        }
    }

    private static func parts(of value: [UInt8]) -> [[UInt8]] {
        let count = max(1, (value.count + partPayloadBytes - 1) / partPayloadBytes)
        var header = ByteWriter(capacity: 9)
        header.writeInteger(Checksum64.of(value))
        header.writeInteger(UInt8(clamping: count))
        return (0..<count).map { header.bytes + value.dropFirst($0 * partPayloadBytes).prefix(partPayloadBytes) }
    }
}
