/// Counters of dropped datagrams by reason, and the recent sources of those that an operator can act on.
public struct DropCounts: Hashable, Sendable, Sequence {
    /// A drop reason and its count.
    public struct Element: Hashable, Sendable {
        /// Why the datagrams were dropped.
        public let reason: DropReason
        /// The number of drops since the node started.
        public let count: UInt64
    }

    /// A sender whose datagrams are dropped for a reason that an operator can act on.
    public struct Source: Hashable, Sendable {
        /// Why the datagrams were dropped.
        public let reason: DropReason
        /// The source address, which is not authenticated.
        public let ip: IPAddress
        /// The unauthenticated node ID in the latest datagram. Set only if we lack that datagram's key.
        public fileprivate(set) var node: NodeID?
        /// The key hint in the latest datagram. Set only if we lack that key.
        public fileprivate(set) var hint: UInt32?
        /// The number of drops from `firstSeen` to `lastSeen`.
        public fileprivate(set) var count: UInt64
        /// When the first datagram of the current series arrived.
        public fileprivate(set) var firstSeen: Instant
        /// When the latest datagram arrived.
        public fileprivate(set) var lastSeen: Instant

        /// Whether the drops go beyond the few that occur whenever two nodes first meet.
        public var isPersistent: Bool { count >= 5 && firstSeen.duration(to: lastSeen) >= .seconds(3) }
    }

    /// The drop reasons for which sources are tracked.
    private static let trackedReasons: Set<DropReason> = [
        .otherCluster, .droppedKey, .forged, .unknownVersion, .unverified,
    ]
    /// The maximum number of tracked sources. Addresses can be spoofed, so a new source evicts only one that is not
    /// persistent or has been idle for `evictionIdleTime`.
    private static let maxSources = 16
    private static let evictionIdleTime = Duration.seconds(15)
    /// How long an idle source is retained: longer than the maximum interval between two discovery hellos.
    private static let sourceRetention = Duration.seconds(60)

    private var counts: [DropReason: UInt64] = [:]
    private var trackedSources: [Source] = []

    /// Creates counters that are all zero.
    public init() {}

    /// The number of datagrams dropped for `reason`.
    public subscript(reason: DropReason) -> UInt64 { counts[reason] ?? 0 }

    /// How many datagrams were dropped for any reason.
    public var total: UInt64 { reduce(0) { $0 &+ $1.count } }

    /// Iterates over all reasons in the order of `DropReason.allCases`, including those with a count of zero.
    public func makeIterator() -> some IteratorProtocol<Element> {
        DropReason.allCases.lazy.map { Element(reason: $0, count: self[$0]) }.makeIterator()
    }

    /// Counts a drop whose source is of no interest.
    mutating func record(_ reason: DropReason) { counts[reason, default: 0] &+= 1 }

    /// Counts a drop and tracks its source. `header` is the cleartext header of a datagram whose key we lack.
    mutating func record(
        _ reason: DropReason, from source: SocketAddress, header: DatagramHeader? = nil, at now: Instant
    ) {
        record(reason)
        guard Self.trackedReasons.contains(reason) else { return }
        trackedSources.removeAll { $0.lastSeen.advanced(by: Self.sourceRetention) < now }
        if let index = trackedSources.firstIndex(where: { $0.reason == reason && $0.ip == source.ip }) {
            trackedSources[index].count &+= 1
            trackedSources[index].lastSeen = now
            trackedSources[index].node = header?.session.node
            trackedSources[index].hint = header?.hint
        } else {
            guard evictIfFull(at: now) else { return }
            trackedSources.append(
                Source(
                    reason: reason, ip: source.ip, node: header?.session.node, hint: header?.hint, count: 1,
                    firstSeen: now,
                    lastSeen: now))
        }
    }

    /// Evicts a source if the list is full. Returns whether another source fits.
    private mutating func evictIfFull(at now: Instant) -> Bool {
        guard trackedSources.count >= Self.maxSources else { return true }
        let evictable = trackedSources.indices.filter {
            !trackedSources[$0].isPersistent || trackedSources[$0].lastSeen.advanced(by: Self.evictionIdleTime) < now
        }
        guard let oldest = evictable.min(by: { trackedSources[$0].lastSeen < trackedSources[$1].lastSeen }) else {
            return false
        }
        trackedSources.remove(at: oldest)
        return true
    }

    /// The sources of drops in the last minute, in the order in which they were first seen.
    public func sources(at now: Instant) -> [Source] {
        trackedSources.filter { now <= $0.lastSeen.advanced(by: Self.sourceRetention) }
    }

    /// Removes the sources that sealed with one of these keys, which we now hold.
    mutating func removeSources(with hints: [UInt32]) {
        trackedSources.removeAll { source in source.hint.map(hints.contains) ?? false }
    }

    /// Stops tracking `ip` for `reason`, which no longer applies.
    mutating func removeSource(_ reason: DropReason, from ip: IPAddress) {
        trackedSources.removeAll { $0.reason == reason && $0.ip == ip }
    }
}
