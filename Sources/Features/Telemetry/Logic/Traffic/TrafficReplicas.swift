internal import Wire

/// The traffic that peers have reported to this node. It replaces theirs when they are gone or have restarted.
///
/// A node reports each increase of its counters to only one peer, so the replicas of all nodes can be added up.
struct TrafficReplicas: Sendable {
    private struct Replica {
        let session: Session
        var history: TrafficHistory
        var counters: [UInt64] = []
        var updatedAt: Instant
    }

    /// The max number of sessions. The one that has been silent for longest is dropped first.
    static let maxCount = 8
    private static let maxAge = Duration.seconds(TrafficRange.day.stepSeconds * TrafficRange.day.stepCount)

    /// Ordered by `updatedAt`.
    private var replicas: [Replica] = []

    /// Returns the peer that keeps a node's replica: the next one by ID.
    static func keeper(for node: NodeID, among peers: [NodeID]) -> NodeID? {
        peers.filter { $0 > node }.min() ?? peers.filter { $0 < node }.min()
    }

    /// Adds an increase of a peer's counters.
    mutating func add(_ increase: [UInt32], from session: Session, at now: Instant) {
        let index = replicas.firstIndex { $0.session == session }
        var replica =
            index.map { replicas.remove(at: $0) }
            ?? Replica(session: session, history: TrafficHistory(at: now), updatedAt: now)
        replica.counters += repeatElement(0, count: max(0, increase.count - replica.counters.count))
        for (index, count) in increase.enumerated() { replica.counters[index] &+= UInt64(count) }
        replica.updatedAt = now
        replicas = (replicas + [replica]).suffix(Self.maxCount)
    }

    /// Takes the samples that are due, and drops the replicas that are older than any chart.
    mutating func record(at now: Instant) {
        replicas.removeAll { $0.updatedAt.duration(to: now) > Self.maxAge }
        for index in replicas.indices {
            let counters = replicas[index].counters
            replicas[index].history.record(counters, at: now)
        }
    }

    /// Returns the series of the sessions that aren't `present`, and so can't answer themselves.
    func series(_ range: TrafficRange, present: [Session], at now: Instant) -> [TrafficSeries] {
        replicas.filter { !present.contains($0.session) }.map {
            $0.history.series(range, current: $0.counters, at: now)
        }
    }
}

extension TrafficSeries {
    /// Adds the counts of another series of the same range.
    mutating func add(_ other: TrafficSeries) {
        steps = zip(steps, other.steps).map { own, added in
            (0..<max(own.count, added.count)).map { own[orZero: $0] &+ added[orZero: $0] }
        }
        coveredSeconds = max(coveredSeconds, other.coveredSeconds)
    }
}
