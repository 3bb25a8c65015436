internal import Wire

/// Keeps the traffic for a changed record linear in the number of nodes.
///
/// A node whose status has changed only in its digests tells the *collector*, the live node with the lowest ID. Once
/// all live nodes have the same summary, the collector's status carries an *agreement*, which stands in for all of
/// theirs. A node that gets none in time exchanges its status with every peer, until there is an agreement again.
struct SummaryRelay: Sendable {
    private enum Phase: Equatable {
        case direct, agreed
        case waiting(until: Instant)
    }

    private let session: Session
    private var phase = Phase.direct
    /// Nil while a peer's version doesn't know agreements.
    private(set) var collector: NodeID?
    /// A hash of the live sessions. An agreement counts only for a node that sees the same ones.
    private(set) var membersHash: UInt64 = 0

    /// Takes the place of an agreement in the status of a node that lacks one. Its peers then send it every change.
    static let noAgreement: UInt64 = 0
    /// An agreement waits for the slowest disk.
    private static let timeout = Duration.seconds(1)

    init(_ session: Session) { self.session = session }

    /// When to stop waiting for an agreement; nil if this node isn't waiting.
    var deadline: Instant? { if case .waiting(let end) = phase { end } else { nil } }

    mutating func setPeers(_ peers: [SiteMember]) {
        let live = peers.filter(\.isAlive).map(\.session) + [session]
        collector = peers.allSatisfy(\.readsAgreements) ? live.map(\.node).min() : nil
        membersHash = live.reduce(0) { $0 &+ $1.salt }
    }

    /// Whether this node and `peer` learn each other's digests from the collector.
    func covers(_ peer: PeerReplica) -> Bool {
        phase != .direct && peer.member.isAlive && peer.member.session.node != collector
            && peer.status?.agreement != Self.noAgreement
    }

    /// Whether there is a collector, but no agreement has come in time.
    var lacksAgreement: Bool { phase == .direct && collector != nil }

    /// Advances the phase. Returns true if the node must now exchange its status with every peer.
    mutating func update(hasAgreement: Bool, at now: Instant) -> Bool {
        if hasAgreement {
            phase = .agreed
        } else if phase != .direct {
            let end = deadline ?? now.advanced(by: Self.timeout)
            phase = collector == nil || collector == session.node || end <= now ? .direct : .waiting(until: end)
            return phase == .direct
        }
        return false
    }
}
