internal import Wire

/// In which cluster the numbers of releases, and all other shared records, have come to be.
///
/// When a node or a whole cluster joins another one, its numbers mean nothing there: joining is not publishing. So each cluster's
/// records have an origin, and whoever joins another cluster says that the former one is absorbed. Those who still have its
/// records, because they were away or hear of it a moment later, then give them up as well.
struct Lineage: Hashable, Sendable {
    /// Follows from the key that the cluster had when it shared its first record; 0 as long as it has shared none.
    private(set) var origin: UInt64 = 0
    /// The origins of clusters that have joined another one, the latest first.
    private(set) var absorbed: [UInt64] = []

    /// Joins are rare: people make them.
    static let maxAbsorbed = 8

    /// What follows from hearing another node.
    enum Relation: Hashable, Sendable {
        /// Both have the same, or one of them has none yet.
        case compatible
        /// This node's cluster was absorbed: it gives its records up.
        case localAbsorbed
        /// The other one's was: what it says of releases means nothing here, until it has heard of it.
        case peerAbsorbed
        /// Both had a life of their own in one cluster: its key was changed in one half of a split, or a disk was lost.
        case diverged
    }

    func relation(to other: Lineage) -> Relation {
        if origin == other.origin { return .compatible }
        // Without records of its own the other cluster has nothing that this one's would give way to.
        if origin != 0, other.origin != 0, other.absorbed.contains(origin) { return .localAbsorbed }
        if other.origin != 0, absorbed.contains(other.origin) { return .peerAbsorbed }
        return origin == 0 || other.origin == 0 ? .compatible : .diverged
    }

    /// Nobody here has any other records than those that this node has given up: it has not joined another cluster after all. It
    /// was given the newest key by hand, which its own cluster has got by a rotation.
    mutating func restoreOrigin(_ origin: UInt64) {
        guard self.origin == 0 else { return }
        self.origin = origin
        absorbed.removeAll { $0 == origin }
    }

    /// Both had a life of their own in one cluster, so their numbers count side by side. The lower origin becomes that of all.
    mutating func merge(with other: Lineage) { origin = min(origin, other.origin) }

    /// The first record is shared under this key.
    mutating func establishOrigin(from fingerprint: UInt64) {
        guard origin == 0 else { return }
        origin = fingerprint == 0 ? 1 : fingerprint
        absorbed.removeAll { $0 == origin }
    }

    /// Takes over what another node of the same cluster knows.
    mutating func adopt(_ other: Lineage) {
        for one in other.absorbed.reversed() where one != origin && !absorbed.contains(one) {
            absorbed.insert(one, at: 0)
        }
        absorbed = Array(absorbed.prefix(Self.maxAbsorbed))
        if origin == 0 { origin = other.origin }
    }

    /// The node's cluster has joined another one, whose key has this mark.
    mutating func markAbsorbed(by fingerprint: UInt64) {
        absorbed.removeAll { $0 == fingerprint || $0 == origin }
        if origin != 0, origin != fingerprint { absorbed.insert(origin, at: 0) }
        absorbed = Array(absorbed.prefix(Self.maxAbsorbed))
        origin = 0
    }
}

extension ByteWriter {
    mutating func lineage(_ lineage: Lineage) {
        writeInteger(lineage.origin)
        writeInteger(UInt8(lineage.absorbed.count))
        for origin in lineage.absorbed { writeInteger(origin) }
    }
}

extension ByteReader {
    mutating func lineage() throws(DecodeError) -> Lineage {
        let origin = try readInteger(UInt64.self)
        let count = try readInteger(UInt8.self)
        guard count <= Lineage.maxAbsorbed else { throw .badValue }
        var absorbed: [UInt64] = []
        for _ in 0..<count { absorbed.append(try readInteger()) }
        return Lineage(origin: origin, absorbed: absorbed)
    }
}
