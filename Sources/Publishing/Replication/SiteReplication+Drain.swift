public import Wire

/// Which nodes people have taken out of service: a record that all nodes have, so that it can be changed while the node is off.
///
/// A node that is back in service keeps its record, which then says so: the node may have missed it.
extension SiteReplication {
    private static func drainRecordName(of node: NodeID) -> String { "drained \(node)" }

    /// The last word of a person on whether a node is out of service; nil if there is none that all nodes share.
    public func isDrained(_ node: NodeID) -> Bool? { records[Self.drainRecordName(of: node)].map { $0 != [0] } }

    /// Takes a node out of service, or puts it back.
    public mutating func setDrained(_ isDrained: Bool, _ node: NodeID, at now: Instant) -> [Action] {
        replicate(Self.drainRecordName(of: node), [isDrained ? 1 : 0], at: now)
    }

    /// A node is gone for good, and what was said of it with it.
    public mutating func removeDrainRecord(of node: NodeID, at now: Instant) -> [Action] {
        isDrained(node) == nil ? [] : replicate(Self.drainRecordName(of: node), nil, at: now)
    }

    /// Whether a member that lives has other records than this node, or has not said yet what it has.
    public var hasUnsyncedPeers: Bool {
        peers.values.contains { peer in
            guard peer.member.isAlive else { return false }
            guard let status = peer.status else { return true }
            return lineage.relation(to: status.lineage) == .compatible && status.recordsDigest != records.digest
        }
    }
}
