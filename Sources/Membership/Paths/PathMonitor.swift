import Wire

/// What was seen of the ways to other members, beyond whether they live.
struct PathMonitor: Sendable {
    private struct PathStats: Sendable {
        /// Since when, and until when, it kept accusing us although we had refuted that.
        var staleSuspicion: (since: Instant, last: Instant)?
        /// How many of our last probes were answered through others alone.
        var indirectAcks = 0
        /// When the first of them was.
        var firstIndirectAckAt = Instant.zero
        /// How many large datagrams in a row it did not acknowledge.
        var lostMTUProbes = 0
    }

    /// An accusation is stale news, unless it goes on for so long, with no longer pause than this.
    private static let minStaleSuspicionDuration = Duration.seconds(3)
    private static let maxStaleSuspicionGap = Duration.seconds(2)
    /// So many probes in a row find no direct way. At 20 % loss that happens once in 20,000 rounds.
    private static let indirectAckThreshold = 5
    /// So many large datagrams in a row are lost. At 20 % loss that happens once in 3,000 attempts.
    private static let lostMTUProbeThreshold = 8

    private var statsByNode: [NodeID: PathStats] = [:]

    /// It holds us for suspect or dead by an older statement of ours than our last.
    mutating func recordStaleSuspicion(by node: NodeID, at now: Instant) {
        let before = statsByNode[node]?.staleSuspicion
        let isContinuing = before.map { $0.last.advanced(by: Self.maxStaleSuspicionGap) >= now } ?? false
        statsByNode[node, default: PathStats()].staleSuspicion = (isContinuing ? before?.since ?? now : now, now)
    }

    /// It answered a probe, by itself or through another.
    mutating func recordAck(_ node: NodeID, directly: Bool, at now: Instant) {
        if directly {
            // Who answers a probe itself has heard it.
            statsByNode[node]?.staleSuspicion = nil
            statsByNode[node]?.indirectAcks = 0
        } else {
            var stats = statsByNode[node] ?? PathStats()
            if stats.indirectAcks == 0 { stats.firstIndirectAckAt = now }
            stats.indirectAcks += 1
            statsByNode[node] = stats
        }
    }

    /// A large datagram was acknowledged, or was not although it lives.
    mutating func recordMTUProbe(to node: NodeID, acknowledged: Bool) {
        if acknowledged {
            statsByNode[node]?.lostMTUProbes = 0
        } else {
            statsByNode[node, default: PathStats()].lostMTUProbes += 1
        }
    }

    /// Whether a large datagram was lost on the way there, but not yet so many that it can't be chance.
    func isMTUFaultSuspected(_ node: NodeID) -> Bool {
        (1..<Self.lostMTUProbeThreshold).contains(statsByNode[node]?.lostMTUProbes ?? 0)
    }

    /// Whether so many large datagrams were lost that only small ones seem to pass.
    func hasMTUFault(_ node: NodeID) -> Bool { (statsByNode[node]?.lostMTUProbes ?? 0) >= Self.lostMTUProbeThreshold }

    /// Whether several probes in a row found no direct way, so that it may have another address. At 20 % loss two in a row
    /// do so once in 60 rounds.
    func mayHaveMoved(_ node: NodeID) -> Bool { statsByNode[node].map { $0.indirectAcks >= 2 } ?? false }

    mutating func remove(_ node: NodeID) { statsByNode[node] = nil }

    /// What follows for a member that was last heard at `heard`; nil if its way is well.
    func fault(with node: NodeID, lastHeardAt: Instant?, at now: Instant) -> PathFault? {
        guard let stats = statsByNode[node] else { return nil }
        if let staleSuspicion = stats.staleSuspicion,
            staleSuspicion.since.advanced(by: Self.minStaleSuspicionDuration) <= staleSuspicion.last,
            now <= staleSuspicion.last.advanced(by: Self.maxStaleSuspicionGap)
        {
            return .unheard
        }
        if stats.indirectAcks >= Self.indirectAckThreshold {
            // So many rounds were turns enough for it to probe us.
            let isHeard = lastHeardAt.map { stats.firstIndirectAckAt < $0 } ?? false
            return isHeard ? .unheard : .unhearing
        }
        return stats.lostMTUProbes >= Self.lostMTUProbeThreshold ? .narrow : nil
    }
}
