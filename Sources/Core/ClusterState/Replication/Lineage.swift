public import Wire

/// Identifies the cluster in which a node's release numbers and other shared records originated.
///
/// When a node or a whole cluster joins another cluster, its numbers mean nothing there: joining is not publishing. So
/// each cluster's records have an origin, and a node that joins another cluster announces its former origin as
/// absorbed. Nodes that still have records of that origin, because they were offline or learn of the join later, then
/// discard them too.
public struct Lineage: Hashable, Sendable {
    /// The fingerprint of the key that the cluster had when it wrote its first record; 0 until then.
    public private(set) var origin: UInt64 = 0
    /// The origins of clusters that have joined another one, the latest first.
    private(set) var absorbed: [UInt64] = []

    /// The lineage of a node that has never had a record.
    public static let none = Lineage()
    /// How many absorbed origins are remembered. Joins are manual and therefore rare.
    static let maxAbsorbed = 8

    /// How this node's lineage relates to a peer's.
    enum Relation: Hashable, Sendable {
        /// Both have the same origin, or one of them has none yet.
        case compatible
        /// This node's cluster was absorbed, so this node must discard its records.
        case localAbsorbed
        /// The peer's cluster was absorbed. Its releases are ignored until it has learned that.
        case peerAbsorbed
        /// One cluster has two origins: its key was changed on one side of a partition, or a disk was lost.
        case diverged
    }

    func relation(to other: Lineage) -> Relation {
        if origin == other.origin { return .compatible }
        // A cluster without an origin has no records that could replace this node's.
        if origin != 0, other.origin != 0, other.absorbed.contains(origin) { return .localAbsorbed }
        if other.origin != 0, absorbed.contains(other.origin) { return .peerAbsorbed }
        return origin == 0 || other.origin == 0 ? .compatible : .diverged
    }

    /// Restores an absorbed origin when the peers have no other, which shows that this node did not join another
    /// cluster.
    ///
    /// This happens when a user gives the node the newest key by hand, and its own cluster got that key by rotation.
    mutating func restoreOrigin(_ origin: UInt64) {
        guard self.origin == 0 else { return }
        self.origin = origin
        absorbed.removeAll { $0 == origin }
    }

    /// Merges two diverged lineages of one cluster. The numbers of both stay valid, and the lower origin wins.
    mutating func merge(with other: Lineage) { origin = min(origin, other.origin) }

    /// Sets the origin from the key's fingerprint when the first record is written. Later calls do nothing.
    mutating func establishOrigin(from fingerprint: UInt64) {
        guard origin == 0 else { return }
        origin = fingerprint == 0 ? 1 : fingerprint
        absorbed.removeAll { $0 == origin }
    }

    /// Adopts the absorbed origins of a compatible peer, and its origin if this node has none.
    mutating func adopt(_ other: Lineage) {
        for absorbedOrigin in other.absorbed.reversed()
        where absorbedOrigin != origin && !absorbed.contains(absorbedOrigin) {
            absorbed.insert(absorbedOrigin, at: 0)
        }
        absorbed = Array(absorbed.prefix(Self.maxAbsorbed))
        if origin == 0 { origin = other.origin }
    }

    /// Marks the current origin as absorbed by the cluster with this key fingerprint, and clears it.
    mutating func markAbsorbed(by fingerprint: UInt64) {
        absorbed.removeAll { $0 == fingerprint || $0 == origin }
        if origin != 0, origin != fingerprint { absorbed.insert(origin, at: 0) }
        absorbed = Array(absorbed.prefix(Self.maxAbsorbed))
        origin = 0
    }
}

extension ByteWriter {
    /// Writes a lineage, as in messages and in the state file.
    public mutating func writeLineage(_ lineage: Lineage) {
        writeInteger(lineage.origin)
        writeInteger(UInt8(lineage.absorbed.count))
        for origin in lineage.absorbed { writeInteger(origin) }
    }
}

extension ByteReader {
    /// Reads a lineage, as in messages and in the state file.
    public mutating func readLineage() throws(DecodeError) -> Lineage {
        let origin = try readInteger(UInt64.self)
        let count = try readInteger(UInt8.self)
        guard count <= Lineage.maxAbsorbed else { throw .badValue }
        var absorbed: [UInt64] = []
        for _ in 0..<count { absorbed.append(try readInteger()) }
        return Lineage(origin: origin, absorbed: absorbed)
    }
}
