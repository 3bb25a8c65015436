public import Wire

/// One node's part of the lock that lets only one copy of an app be out of service, among nodes that hear each other.
///
/// It is Lamport's mutual exclusion over the repeated ``ProgramReport``s. A node holds the lock once every peer's clock
/// has reached its ticket and no peer has an earlier one. So a late or lost report only causes a delay.
public struct RestartLock: Sendable {
    /// What a node tells its peers.
    public struct Claim: Hashable, Sendable {
        /// The highest ticket that the node knows of. Its next one is higher.
        public var clock: UInt32 = 0
        /// The node's place in the queue; 0 if it neither holds the lock nor waits for it.
        public var ticket: UInt32 = 0
    }

    /// Who on this node wants the lock.
    public enum Owner: Hashable, Sendable {
        /// A new release or new settings.
        case rollout
        /// One of possibly several backups and restores.
        case pause(UInt64)
    }

    private struct Request {
        let owner: Owner
        let madeAt: Instant
        var renewedAt: Instant
        var blockedAt: Instant
        var isGranted = false
    }

    private let node: NodeID
    private var claim = Claim()
    private var request: Request?

    /// How long to wait for peers that send no claim: older versions, and those not heard since the start.
    private static let silentPeerDelay = Duration.seconds(2)
    /// The time for the previous holder to get back into every routing table.
    private static let handoverDelay = Duration.milliseconds(250)
    /// How long an owner may hang, as on a failing disk, before the other nodes go on.
    private static let lease = Duration.seconds(600)

    /// Creates the lock of a node.
    public init(node: NodeID) { self.node = node }

    /// Requests the lock or renews the request, and returns whether `owner` holds it. Call it repeatedly.
    /// - Parameter peerCount: How many other nodes the cluster has.
    public mutating func acquire(for owner: Owner, peers: [NodeID: ProgramReport], peerCount: Int, at now: Instant)
        -> Bool
    {
        observe(peers, at: now)
        if request == nil {
            claim.clock = min(claim.clock, .max - 1) + 1
            claim.ticket = claim.clock
            request = Request(owner: owner, madeAt: now, renewedAt: now, blockedAt: now)
        }
        guard var request, request.owner == owner else { return false }
        let age = request.madeAt.duration(to: now)
        let isBlocked = peers.contains { peer, report in
            guard let other = report.claim else { return report.restart == .inProgress && age < Self.lease }
            // After a restart or a partition, this node's ticket may be lower than that of the holder.
            return other.clock < claim.ticket
                || other.ticket != 0 && (report.restart == .inProgress || (other.ticket, peer) < (claim.ticket, node))
        }
        if isBlocked || age < Self.silentPeerDelay && peers.values.count(where: { $0.claim != nil }) < peerCount {
            request.blockedAt = now
        } else if peers.isEmpty || now >= request.blockedAt.advanced(by: Self.handoverDelay) {
            request.isGranted = true
        }
        request.renewedAt = now
        self.request = request
        return request.isGranted
    }

    /// Releases the lock, or withdraws the request. Does nothing if `owner` has neither.
    public mutating func release(for owner: Owner) {
        if request?.owner == owner { (request, claim.ticket) = (nil, 0) }
    }

    /// Acknowledges the peers' tickets, and ends a request that is no longer renewed.
    public mutating func observe(_ peers: [NodeID: ProgramReport], at now: Instant) {
        claim.clock = peers.values.compactMap(\.claim?.clock).reduce(claim.clock, max)
        if let request, now >= request.renewedAt.advanced(by: Self.lease) { release(for: request.owner) }
    }

    /// Adds the claim to this node's report, and the state that makes older versions wait.
    public func annotate(_ report: ProgramReport) -> ProgramReport {
        var report = report
        report.claim = claim
        if let request, report.restart != .failed { report.restart = request.isGranted ? .inProgress : .waiting }
        return report
    }
}
