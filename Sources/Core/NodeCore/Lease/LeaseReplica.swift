internal import DHCP
internal import Wire

/// One node's copy of the cluster's lease record. It logs each change of the lease, and has it stored on disk.
struct LeaseReplica: Sendable {
    /// The current lease record.
    private(set) var record: LeaseRecord
    /// The record last written to disk.
    private var storedRecord: LeaseRecord?
    /// The identity that a blank node derives from the rotated key, if the stored lease has another one.
    private var blankIdentity: LANIdentity?
    /// The peers that have sent a lease with that identity.
    private var blankPeers: Set<NodeID> = []

    /// Starts from the stored record, whose lease counts only once a server has confirmed it.
    init(stored: LeaseRecord?, key: ClusterKey) {
        record = stored ?? LeaseRecord(identity: LANIdentity(of: key))
        record.isLive = false
        storedRecord = stored
    }

    /// Protects the stored lease from blank nodes that have only the newest key. Call it only with the stored ring: a
    /// key that arrives later may be that of a joined cluster, whose identity is valid.
    mutating func protectIdentity(storedWith ring: KeyRing) {
        let derived = LANIdentity(of: ring.newest.key)
        if ring.isRotated, record.lease != nil, derived != record.identity { blankIdentity = derived }
    }

    /// Whether a blank node got this lease before it met its cluster. `advanceVersion` may have put it one version
    /// ahead. More, or a second peer with it, means that it is the cluster's, and this node is the outdated one.
    mutating func isFromBlankNode(_ other: LeaseRecord, sender: NodeID) -> Bool {
        guard other.identity == blankIdentity, other.lease != nil else { return false }
        blankPeers.insert(sender)
        return blankPeers.count == 1 && other.version <= record.version + 1
    }

    /// Returns the next version of the record, for a server's response. `lease` is nil if the lease is lost.
    func nextRecord(with lease: DHCPLease?) -> LeaseRecord {
        var next = record
        next.version += 1
        (next.lease, next.isLive) = (lease, true)
        return next
    }

    /// Replaces the record with one that supersedes it. A lost lease is logged here unless `runsClient`, in which
    /// case the DHCP client has reported the reason.
    mutating func apply(_ new: LeaseRecord, runsClient: Bool, into actions: inout [Action]) {
        let before = record.liveLease
        if new.identity != record.identity { blankIdentity = nil }
        record = new
        if let lease = new.liveLease {
            if before?.address != lease.address || before?.server != lease.server {
                actions.append(.log(.lease(.obtained(lease))))
            }
        } else if new.isLive, let before, !runsClient {
            actions.append(.logLoss(of: before, reason: "another node reports that it's lost"))
        }
        guard storedRecord?.hasSameContent(as: new) != true else { return }
        storedRecord = new
        actions.append(.storeLease(new))
    }

    /// Clears `prefersLeaseMAC` in both records of one identity if they disagree, and returns whether they did. A blank
    /// node that gets the lease before it meets its cluster can't know that the cluster is older.
    mutating func mergePreference(with other: inout LeaseRecord, into actions: inout [Action]) -> Bool {
        guard other.identity == record.identity, other.prefersLeaseMAC != record.prefersLeaseMAC else { return false }
        (record.prefersLeaseMAC, other.prefersLeaseMAC) = (false, false)
        apply(record, runsClient: false, into: &actions)
        return true
    }

    /// Moves past the version of a peer's stale record, so that it cannot win once the local record is stale too.
    mutating func advanceVersion(past stale: LeaseRecord) {
        if stale.version >= record.version { record.version = stale.version + 1 }
    }

    /// Marks a live lease as expired. Its address is kept only to be requested again.
    mutating func expire(into actions: inout [Action]) {
        guard let lease = record.liveLease else { return }
        record.isLive = false
        actions.append(.logLoss(of: lease, reason: "\(DHCPClient.LossReason.expired)"))
    }
}

extension Action {
    /// Returns the action that logs the loss of a lease.
    static func logLoss(of lease: DHCPLease, reason: String) -> Action {
        .log(.lease(.lost(.v4(lease.address), reason: reason)))
    }
}
