internal import Membership
internal import Wire

/// Finds the nodes whose links lose packets or flap. As in BGP's route flap damping (RFC 2439), a flapping node stays
/// suppressed until it has been stable for a while.
struct BadLinkDetector: Sendable {
    private struct Flaps: Sendable {
        /// A restart begins a new count, so power cuts and updates don't add up.
        let session: Session
        var count: Int
        var lastAt: Instant
    }

    /// The nodes for which something has been true for `confirmationDelay`.
    struct Verdicts: Sendable {
        private(set) var nodes: [NodeID] = []
        private(set) var since: [NodeID: Instant] = [:]

        fileprivate mutating func update(_ suspects: [NodeID], at now: Instant) {
            since = Dictionary(uniqueKeysWithValues: suspects.map { ($0, since[$0] ?? now) })
            nodes = suspects.filter { since[$0, default: now].advanced(by: confirmationDelay) <= now }
        }
    }

    /// The peers at the other end of a bad link, whichever end has the fault.
    private(set) var suppressed = Verdicts()
    /// The nodes that have the fault, which may be this node.
    private(set) var blamed = Verdicts()
    private var flaps: [NodeID: Flaps] = [:]

    private static let flapsUntilBad = 4
    /// Closer outages count as one, which gives the timeouts time to adapt to a link that has become slow.
    private static let minFlapSpacing = Duration.seconds(5)
    /// How long without an outage ends the count.
    private static let stablePeriod = Duration.seconds(60)
    /// How long a suspicion must last. If the local link is bad, the estimates of the peers change one after another.
    private static let confirmationDelay = Duration.seconds(5)

    /// Records that a peer's machine was unreachable. Returns whether that is a new outage.
    @discardableResult
    mutating func recordOutage(of peer: Session, at now: Instant) -> Bool {
        let previous = flaps[peer.node].flatMap { $0.session == peer ? $0 : nil }
        if let previous, now < previous.lastAt.advanced(by: Self.minFlapSpacing) { return false }
        flaps[peer.node] = Flaps(session: peer, count: (previous?.count ?? 0) + 1, lastAt: now)
        return true
    }

    /// Updates the verdicts from the links to the peers. With `mayBlameOwn`, a fault of all links is this node's.
    mutating func update(
        _ links: [(peer: Session, quality: LinkQuality)], own: Session, mayBlameOwn: Bool, at now: Instant
    ) {
        // Only a holder that shares load sees short outages. Gossip sees the long ones of all peers.
        for (peer, quality) in links {
            if let known = flaps[peer.node], known.session != peer { (flaps[peer.node], flaps[own.node]) = (nil, nil) }
            if let time = quality.lastOutageAt { recordOutage(of: peer, at: time) }
        }
        flaps = flaps.filter { now < $0.value.lastAt.advanced(by: Self.stablePeriod) }
        let peers = links.map(\.peer.node)
        // An outage of all peers at once counts against this node instead.
        let times = peers.compactMap { flaps[$0]?.lastAt }
        if mayBlameOwn, times.count == peers.count, let first = times.min(), let last = times.max(),
            first.duration(to: last) < Self.minFlapSpacing, recordOutage(of: own, at: last)
        {
            for peer in peers { flaps[peer]?.count -= 1 }
        }
        var suspects = links.filter { $0.quality.isLossy || isFlapping($0.peer.node) }.map(\.peer.node)
        suppressed.update(suspects, at: now)
        // Loss is a peer's fault only if another link has none.
        if mayBlameOwn, links.allSatisfy({ $0.quality.isLossy || $0.quality.loss > 0 }) {
            suspects = peers.filter(isFlapping)
        }
        if isFlapping(own.node) || mayBlameOwn && links.allSatisfy(\.quality.isLossy) { suspects = [own.node] }
        blamed.update(suspects, at: now)
    }

    private func isFlapping(_ node: NodeID) -> Bool { flaps[node]?.count ?? 0 >= Self.flapsUntilBad }

    /// Whether the peer had an outage within the stable period.
    func hadRecentOutage(_ node: NodeID) -> Bool { flaps[node] != nil }
}
