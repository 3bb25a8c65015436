import Wire

/// Detects faults in the network paths to live members: one-way connectivity and a path MTU that is too small.
struct PathMonitor: Sendable {
    private struct PathStats: Sendable {
        /// The period in which the member kept suspecting us although we had refuted the suspicion.
        var staleSuspicion: (since: Instant, last: Instant)?
        /// How many consecutive probes were acknowledged only through helpers.
        var indirectAcks = 0
        /// When the first of those indirect acks arrived.
        var firstIndirectAckAt = Instant.zero
        /// How many consecutive MTU probes went unacknowledged.
        var lostMTUProbes = 0
    }

    /// A refuted suspicion indicates a fault only if it is repeated for this long, with no gap above
    /// `maxStaleSuspicionGap`.
    private static let minStaleSuspicionDuration = Duration.seconds(3)
    private static let maxStaleSuspicionGap = Duration.seconds(2)
    /// This many consecutive indirect acks indicate a fault. At 20 % loss, chance causes that once in 20,000 rounds.
    private static let indirectAckThreshold = 5
    /// This many consecutive lost MTU probes indicate a fault. At 20 % loss, chance causes that once in 3,000 attempts.
    private static let lostMTUProbeThreshold = 8

    private var statsByNode: [NodeID: PathStats] = [:]

    /// Records that `node` considers us suspect or dead at an incarnation that we have already superseded.
    mutating func recordStaleSuspicion(by node: NodeID, at now: Instant) {
        let previous = statsByNode[node]?.staleSuspicion
        let isContinuing = previous.map { $0.last.advanced(by: Self.maxStaleSuspicionGap) >= now } ?? false
        statsByNode[node, default: PathStats()].staleSuspicion = (isContinuing ? previous?.since ?? now : now, now)
    }

    /// Records that `node` acknowledged a probe, directly or through a helper.
    mutating func recordAck(_ node: NodeID, directly: Bool, at now: Instant) {
        if directly {
            // A direct ack proves that the member receives our datagrams.
            statsByNode[node]?.staleSuspicion = nil
            statsByNode[node]?.indirectAcks = 0
        } else {
            var stats = statsByNode[node] ?? PathStats()
            if stats.indirectAcks == 0 { stats.firstIndirectAckAt = now }
            stats.indirectAcks += 1
            statsByNode[node] = stats
        }
    }

    /// Records the outcome of an MTU probe to a live member.
    mutating func recordMTUProbe(to node: NodeID, acknowledged: Bool) {
        if acknowledged {
            statsByNode[node]?.lostMTUProbes = 0
        } else {
            statsByNode[node, default: PathStats()].lostMTUProbes += 1
        }
    }

    /// Whether MTU probes to `node` were lost, but still too few to rule out chance.
    func isMTUFaultSuspected(_ node: NodeID) -> Bool {
        (1..<Self.lostMTUProbeThreshold).contains(statsByNode[node]?.lostMTUProbes ?? 0)
    }

    /// Whether enough MTU probes were lost to conclude that only small datagrams reach `node`.
    func hasMTUFault(_ node: NodeID) -> Bool { (statsByNode[node]?.lostMTUProbes ?? 0) >= Self.lostMTUProbeThreshold }

    /// Whether two or more consecutive probes succeeded only indirectly, which suggests a new address. At 20 % loss,
    /// chance causes that once in 60 rounds.
    func mayHaveMoved(_ node: NodeID) -> Bool { statsByNode[node].map { $0.indirectAcks >= 2 } ?? false }

    mutating func remove(_ node: NodeID) { statsByNode[node] = nil }

    /// The fault on the path to `node`; nil if the path is healthy.
    func fault(with node: NodeID, lastReceivedAt: Instant?, at now: Instant) -> PathFault? {
        guard let stats = statsByNode[node] else { return nil }
        if let staleSuspicion = stats.staleSuspicion,
            staleSuspicion.since.advanced(by: Self.minStaleSuspicionDuration) <= staleSuspicion.last,
            now <= staleSuspicion.last.advanced(by: Self.maxStaleSuspicionGap)
        {
            return .outboundBlocked
        }
        if stats.indirectAcks >= Self.indirectAckThreshold {
            // That many rounds gave the member enough chances to probe us.
            let isReceiving = lastReceivedAt.map { stats.firstIndirectAckAt < $0 } ?? false
            return isReceiving ? .outboundBlocked : .inboundBlocked
        }
        return stats.lostMTUProbes >= Self.lostMTUProbeThreshold ? .mtuTooSmall : nil
    }
}
