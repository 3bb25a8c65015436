internal import ClusterState
internal import Wire

/// The range tombstone of a hosted site, which removes all its releases up to a number on every replica.
struct SiteRemoval: Hashable, Sendable {
    let host: HostName
    /// The highest number that is removed.
    var number: UInt64
    /// Includes the releases that the author had seen. Others get a number above the range. Nil from older versions.
    var stamp: CausalStamp?

    /// The stamp of a removal that an older version has left on this disk. It includes no release that has a stamp.
    static let stampBeforeUpdate = CausalStamp(HybridTime(rawValue: 0))

    private static func recordName(of host: HostName) -> String { ReleaseList.recordKind(of: host) + " end" }

    /// Returns the removal that covers both. The record itself is a last-writer-wins register.
    func merging(_ other: SiteRemoval) -> SiteRemoval {
        guard let stamp, let theirs = other.stamp else { return other.number > number ? other : self }
        let merged = CausalStamp(max(stamp.time, theirs.time), including: [stamp, theirs])
        return SiteRemoval(host: host, number: max(number, other.number), stamp: merged)
    }

    /// Writes the record on every node.
    func write(to replica: inout RecordReplica) {
        var writer = ByteWriter(capacity: 128)
        writer.writeString(host.description)
        writer.writeInteger(number)
        stamp?.write(to: &writer)
        replica.set(Self.recordName(of: host), to: writer.bytes)
    }
}

extension SiteRemoval {
    /// Decodes a site's removal; nil if it has none.
    init?(of host: HostName, in records: SharedRecords) {
        var reader = ByteReader(records[Self.recordName(of: host)] ?? [])
        guard (try? reader.readString()) != nil, let number = try? reader.readCounter() else { return nil }
        self.init(host: host, number: number, stamp: try? CausalStamp(from: &reader))
    }
}
