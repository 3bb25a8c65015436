public import Wire

/// How requests for an app are distributed over its upstreams.
public enum LoadBalancingPolicy: String, CaseIterable, Sendable {
    /// Prefers the node's local upstream, and without it the client's sticky one. Requests over that upstream's limit
    /// go to the least loaded one.
    case nearest
    /// Uses each upstream in turn.
    case roundRobin = "round-robin"
    /// Sends a client to the same upstream for as long as that upstream is available.
    case sticky
}

/// Tracks the health of one app's upstreams as one node sees them, and selects the upstream for each request.
public struct LoadBalancer: Sendable {
    /// The health and load of the app's upstream on one node.
    public struct UpstreamState: Hashable, Sendable {
        /// The node that runs the upstream.
        public let node: NodeID
        /// Why the upstream is down; nil if it is healthy.
        public internal(set) var problem: UpstreamProblem?
        /// When the upstream last changed between up, draining and down.
        public internal(set) var since: Instant
        /// Whether the upstream is draining, alone or with its whole node.
        public internal(set) var isDraining = false
        /// Whether the upstream's whole host is known to be unreachable.
        public internal(set) var isHostUnreachable = false
        /// The upstream's total in-flight requests, as reported by its node.
        var load = 0
        /// Until this time, healthy reports from the upstream's node are ignored, because a request to it failed here.
        var cooldownEnd = Instant.zero
    }

    /// The result of selecting an upstream for a request.
    public enum Selection: Hashable, Sendable {
        /// The request goes to the upstream at this index in ``upstreams``.
        case upstream(Int)
        /// All eligible upstreams are at their limit, so the request must be queued.
        case allBusy
        /// No healthy, untried upstream exists.
        case unavailable
    }

    /// The node on which this load balancer runs.
    public let localNode: NodeID
    /// How requests are distributed.
    public var policy: LoadBalancingPolicy
    /// The maximum number of concurrent requests that this node sends to one upstream.
    public var maxInFlight: Int
    /// The known upstreams, ordered by node ID.
    public private(set) var upstreams: [UpstreamState] = []
    /// The index of the local upstream in ``upstreams``.
    private var localIndex: Int?

    /// How long a remote upstream stays down after a failure, even if its own node reports it healthy.
    private static let failureCooldown = Duration.seconds(1)

    /// Creates a load balancer without upstreams.
    public init(localNode: NodeID, policy: LoadBalancingPolicy, maxInFlight: Int = .max) {
        (self.localNode, self.policy, self.maxInFlight) = (localNode, policy, maxInFlight)
    }

    /// The upstream on `node`; nil if none is known.
    public subscript(node: NodeID) -> UpstreamState? { upstreams.first { $0.node == node } }

    /// Whether the node has just started, so that the reports of others may be missing.
    public var awaitsReports = false

    /// Whether an upstream is about to start, or to be reported.
    public var expectsUpstream: Bool { awaitsReports || upstreams.contains { $0.problem == .starting } }

    /// Records the result of a health check that `node` ran on its own upstream.
    public mutating func record(_ report: UpstreamReport, of node: NodeID, at now: Instant) {
        var upstream = self[node] ?? UpstreamState(node: node, since: now)
        if upstream.problem == nil, upstream.isDraining != report.isDraining { upstream.since = now }
        (upstream.isDraining, upstream.load) = (report.isDraining, Int(report.load))
        let isCoolingDown = upstream.problem != nil && report.problem == nil && now < upstream.cooldownEnd
        if !isCoolingDown, (upstream.problem == nil) != (report.problem == nil) { upstream.since = now }
        if !isCoolingDown { (upstream.problem, upstream.isHostUnreachable) = (report.problem, false) }
        upsert(upstream)
    }

    private mutating func upsert(_ upstream: UpstreamState) {
        if let index = upstreams.firstIndex(where: { $0.node == upstream.node }) {
            upstreams[index] = upstream
        } else {
            upstreams.insert(upstream, at: upstreams.firstIndex { $0.node > upstream.node } ?? upstreams.endIndex)
            localIndex = upstreams.firstIndex { $0.node == localNode }
        }
    }

    /// Marks a node as unreachable. Its upstream stays in the list, so that the status can show how long it has been
    /// down.
    public mutating func markUnreachable(_ node: NodeID, at now: Instant) {
        guard var upstream = self[node] else { return }
        if upstream.problem == nil { upstream.since = now }
        (upstream.problem, upstream.isHostUnreachable, upstream.cooldownEnd) = (.nodeUnreachable, true, .zero)
        upsert(upstream)
    }

    /// Removes the upstream of a node that no longer has the app.
    public mutating func remove(_ node: NodeID) {
        upstreams.removeAll { $0.node == node }
        localIndex = upstreams.firstIndex { $0.node == localNode }
    }

    /// Marks an upstream as down after a failed request, until a health check passes again.
    public mutating func markFailed(
        _ node: NodeID, _ problem: UpstreamProblem, isHostUnreachable: Bool = false, at now: Instant
    ) {
        guard var upstream = self[node], ![.nodeUnreachable, .starting, .standby].contains(upstream.problem) else {
            return
        }
        if upstream.problem == nil { upstream.since = now }
        (upstream.problem, upstream.cooldownEnd) = (
            problem, now.advanced(by: node == localNode ? .zero : Self.failureCooldown)
        )
        upstream.isHostUnreachable = upstream.isHostUnreachable || isHostUnreachable
        upsert(upstream)
    }

    /// Selects the upstream for a request.
    ///
    /// `affinityKey` identifies the client on every node. `rotation` is a round-robin counter. `tried` lists
    /// the nodes that have already failed this request. `inFlight` returns this node's in-flight requests to the
    /// upstream at an index.
    public func selectUpstream(
        for affinityKey: @autoclosure () -> UInt64 = 0, rotation: Int, excluding tried: [NodeID] = [],
        inFlight: (Int) -> Int
    ) -> Selection {
        if policy == .nearest, let localIndex, isEligible(localIndex, tried), !upstreams[localIndex].isDraining,
            inFlight(localIndex) < maxInFlight
        {
            return .upstream(localIndex)
        }
        let healthy = upstreams.indices.filter { isEligible($0, tried) }
        // A draining upstream is better than none.
        let inService = healthy.filter { !upstreams[$0].isDraining }
        let candidates = inService.isEmpty ? healthy : inService
        if candidates.isEmpty { return .unavailable }
        if policy == .sticky || policy == .nearest && !inService.contains(where: { $0 == localIndex }) {
            let key = affinityKey()
            let chosen = candidates.max {
                Self.rendezvousScore(upstreams[$0].node, key) < Self.rendezvousScore(upstreams[$1].node, key)
            }
            if let chosen, inFlight(chosen) < maxInFlight { return .upstream(chosen) }
            if policy == .sticky { return .allBusy }
        }
        let belowLimit = candidates.filter { inFlight($0) < maxInFlight }
        if belowLimit.isEmpty { return .allBusy }
        guard policy == .nearest else { return Self.selectRoundRobin(belowLimit, rotation) }
        let loads = belowLimit.map { max(upstreams[$0].load, inFlight($0)) }
        // Ties are broken round-robin.
        let minLoad = loads.min()
        return Self.selectRoundRobin(zip(belowLimit, loads).filter { $0.1 == minLoad }.map(\.0), rotation)
    }

    /// Whether the upstream at `index` is healthy and has not already failed this request.
    private func isEligible(_ index: Int, _ tried: [NodeID]) -> Bool {
        upstreams[index].problem == nil && (tried.isEmpty || !tried.contains(upstreams[index].node))
    }

    private static func selectRoundRobin(_ candidates: [Int], _ rotation: Int) -> Selection {
        .upstream(candidates[Int(UInt(bitPattern: rotation) % UInt(candidates.count))])
    }

    /// The rendezvous hashing score. All nodes pick the same upstream, and losing one moves only its own clients.
    private static func rendezvousScore(_ node: NodeID, _ affinityKey: UInt64) -> UInt64 {
        var random = SeededGenerator(seed: node.high ^ affinityKey &* 0x9E37_79B9_7F4A_7C15)
        return random.next()
    }
}
