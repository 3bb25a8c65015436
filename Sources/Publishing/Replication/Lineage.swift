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
    static let memory = 8

    /// What follows from hearing another node.
    enum Verdict: Hashable, Sendable {
        /// Both have the same, or one of them has none yet.
        case same
        /// This node's cluster was absorbed: it gives its records up.
        case yields
        /// The other one's was: what it says of releases means nothing here, until it has heard of it.
        case isAhead
        /// Both had a life of their own in one cluster: its key was changed in one half of a split, or a disk was lost.
        case strange
    }

    func verdict(on other: Lineage) -> Verdict {
        if origin == other.origin { return .same }
        // Without records of its own the other cluster has nothing that this one's would give way to.
        if origin != 0, other.origin != 0, other.absorbed.contains(origin) { return .yields }
        if other.origin != 0, absorbed.contains(other.origin) { return .isAhead }
        return origin == 0 || other.origin == 0 ? .same : .strange
    }

    /// Nobody here has any other records than those that this node has given up: it has not joined another cluster after all. It
    /// was given the newest key by hand, which its own cluster has got by a rotation.
    mutating func takeBack(_ origin: UInt64) {
        guard self.origin == 0 else { return }
        self.origin = origin
        absorbed.removeAll { $0 == origin }
    }

    /// Both had a life of their own in one cluster, so their numbers count side by side. The lower origin becomes that of all.
    mutating func unite(with other: Lineage) { origin = min(origin, other.origin) }

    /// The first record is shared under this key.
    mutating func begin(under mark: UInt64) {
        guard origin == 0 else { return }
        origin = mark == 0 ? 1 : mark
        absorbed.removeAll { $0 == origin }
    }

    /// Takes over what another node of the same cluster knows.
    mutating func learn(_ other: Lineage) {
        for one in other.absorbed.reversed() where one != origin && !absorbed.contains(one) {
            absorbed.insert(one, at: 0)
        }
        absorbed = Array(absorbed.prefix(Self.memory))
        if origin == 0 { origin = other.origin }
    }

    /// The node's cluster has joined another one, whose key has this mark.
    mutating func leave(for mark: UInt64) {
        absorbed.removeAll { $0 == mark || $0 == origin }
        if origin != 0, origin != mark { absorbed.insert(origin, at: 0) }
        absorbed = Array(absorbed.prefix(Self.memory))
        origin = 0
    }
}

extension ByteWriter {
    mutating func lineage(_ lineage: Lineage) {
        integer(lineage.origin)
        integer(UInt8(lineage.absorbed.count))
        for origin in lineage.absorbed { integer(origin) }
    }
}

extension ByteReader {
    mutating func lineage() throws(DecodeError) -> Lineage {
        let origin = try integer(UInt64.self)
        let count = try integer(UInt8.self)
        guard count <= Lineage.memory else { throw .badValue }
        var absorbed: [UInt64] = []
        for _ in 0..<count { absorbed.append(try integer()) }
        return Lineage(origin: origin, absorbed: absorbed)
    }
}
