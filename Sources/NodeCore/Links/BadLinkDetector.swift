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

    /// The nodes with a bad link, which may be this node.
    private(set) var badNodes: [NodeID] = []
    private var flaps: [NodeID: Flaps] = [:]
    private var suspectedSince: [NodeID: Instant] = [:]

    private static let flapsUntilBad = 4
    /// Closer outages count as one, which gives the timeouts time to adapt to a link that has become slow.
    private static let minFlapSpacing = Duration.seconds(5)
    /// How long without an outage ends the count.
    private static let stablePeriod = Duration.seconds(60)
    /// How long a suspicion must last. If the local link is bad, the estimates of the peers change one after another.
    private static let confirmationDelay = Duration.seconds(5)

    /// Records that a peer's machine was unreachable.
    mutating func recordOutage(of peer: Session, at now: Instant) {
        let previous = flaps[peer.node].flatMap { $0.session == peer ? $0 : nil }
        if let previous, now < previous.lastAt.advanced(by: Self.minFlapSpacing) { return }
        flaps[peer.node] = Flaps(session: peer, count: (previous?.count ?? 0) + 1, lastAt: now)
    }

    /// Updates `badNodes` from the links to the peers. If there are several and none is clean, `own` is to blame.
    mutating func update(_ links: [(peer: Session, quality: LinkQuality)], own: NodeID, at now: Instant) {
        // Only a holder that shares load sees short outages. Gossip sees the long ones of all peers.
        for (peer, quality) in links {
            if let time = quality.lastOutageAt { recordOutage(of: peer, at: time) }
        }
        flaps = flaps.filter { now < $0.value.lastAt.advanced(by: Self.stablePeriod) }
        var suspects: [NodeID] = []
        var hasCleanLink = false
        for (peer, quality) in links {
            let count = flaps[peer.node].map { $0.session == peer ? $0.count : 0 } ?? 0
            if quality.isLossy || count >= Self.flapsUntilBad {
                suspects.append(peer.node)
            } else if quality.loss == 0, count < Self.flapsUntilBad / 2 {
                hasCleanLink = true
            }
        }
        if !suspects.isEmpty, links.count > 1, !hasCleanLink { suspects = [own] }
        suspectedSince = Dictionary(uniqueKeysWithValues: suspects.map { ($0, suspectedSince[$0] ?? now) })
        badNodes = suspects.filter { suspectedSince[$0, default: now].advanced(by: Self.confirmationDelay) <= now }
    }

    /// Whether the peer had an outage within the stable period.
    func hadRecentOutage(_ node: NodeID) -> Bool { flaps[node] != nil }
}
