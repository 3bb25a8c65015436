public import Wire

/// Each node's drain state, replicated so that it can be changed while that node is offline.
///
/// Resuming writes an explicit "not drained" value instead of deleting the record, because the node may have missed the
/// change.
extension SiteReplication {
    private static func drainRecordName(of node: NodeID) -> String { "drained \(node)" }

    /// Whether a user last drained or resumed a node; nil if there is no record for it.
    public func isDrained(_ node: NodeID) -> Bool? { records[Self.drainRecordName(of: node)].map { $0 != [0] } }

    /// Drains or resumes a node.
    public mutating func setDrained(_ isDrained: Bool, _ node: NodeID, at now: Instant) -> [Action] {
        replicate(Self.drainRecordName(of: node), [isDrained ? 1 : 0], at: now)
    }

    /// Deletes the drain record of a node that was removed permanently.
    public mutating func removeDrainRecord(of node: NodeID, at now: Instant) -> [Action] {
        isDrained(node) == nil ? [] : replicate(Self.drainRecordName(of: node), nil, at: now)
    }

    /// Whether a live peer's records digest differs from this node's, or is not known yet.
    public var hasUnsyncedPeers: Bool {
        peers.values.contains { peer in
            guard peer.member.isAlive else { return false }
            guard let status = peer.status else { return true }
            return lineage.relation(to: status.lineage) == .compatible && status.recordsDigest != records.digest
        }
    }
}
