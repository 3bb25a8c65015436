public import Wire

/// How requests for an app are spread over its copies.
public enum LoadBalancingPolicy: String, CaseIterable, Sendable {
    /// A node uses its own copy, and the least busy other one if its own can't answer.
    case nearest
    /// Each copy in turn.
    case roundRobin = "round-robin"
    /// A visitor always gets the same copy, for as long as that can answer.
    case sticky
}

/// The copies of one app, as one node sees them. It decides which of them gets the next request.
public struct LoadBalancer: Sendable {
    /// The app on one node.
    public struct UpstreamState: Hashable, Sendable {
        /// Its node.
        public let node: NodeID
        /// Why it gets no requests; nil if it does.
        public internal(set) var problem: UpstreamProblem?
        /// Since when that is so.
        public internal(set) var since: Instant
        /// Whether it has been taken out of service, alone or with its node.
        public internal(set) var isDraining = false
        /// Whether it is certain that its whole computer is out of reach.
        public internal(set) var isHostUnreachable = false
        /// How many requests it is answering in all, as its own node says.
        var load = 0
        /// It has failed here: until then, it doesn't count what its node says.
        var cooldownEnd = Instant.zero
    }

    /// What becomes of a request.
    public enum Selection: Hashable, Sendable {
        /// The copy at this place in ``copies`` gets it.
        case upstream(Int)
        /// It has to wait until a copy has less to do.
        case allBusy
        /// No copy can answer.
        case unavailable
    }

    /// The node that looks at them.
    public let localNode: NodeID
    /// How requests are spread.
    public var policy: LoadBalancingPolicy
    /// How many requests of this node a copy gets at once.
    public var maxInFlight: Int
    /// The copies that are known, in the order of their nodes.
    public private(set) var upstreams: [UpstreamState] = []
    /// Where this node's copy is among them.
    private var localIndex: Int?

    /// How long a copy that has failed gets nothing, although its own node finds it well.
    private static let failureCooldown = Duration.seconds(1)

    /// No copy yet.
    public init(localNode: NodeID, policy: LoadBalancingPolicy, maxInFlight: Int = .max) {
        (self.localNode, self.policy, self.maxInFlight) = (localNode, policy, maxInFlight)
    }

    /// The copy on this node; nil if none is known.
    public subscript(node: NodeID) -> UpstreamState? { upstreams.first { $0.node == node } }

    /// Somebody has looked at a copy: its own node, or this one at its own.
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

    /// This node can't be reached. Its copy stays in the list, so the status can show how long it has been down.
    public mutating func markUnreachable(_ node: NodeID, at now: Instant) {
        guard var upstream = self[node] else { return }
        if upstream.problem == nil { upstream.since = now }
        (upstream.problem, upstream.isHostUnreachable, upstream.cooldownEnd) = (.nodeUnreachable, true, .zero)
        upsert(upstream)
    }

    /// This node has the app no more.
    public mutating func remove(_ node: NodeID) {
        upstreams.removeAll { $0.node == node }
        localIndex = upstreams.firstIndex { $0.node == localNode }
    }

    /// A copy could not be reached: it gets nothing more until its next check finds it well.
    public mutating func markFailed(
        _ node: NodeID, _ problem: UpstreamProblem, isHostUnreachable: Bool = false, at now: Instant
    ) {
        guard var upstream = self[node], upstream.problem != .nodeUnreachable else { return }
        if upstream.problem == nil { upstream.since = now }
        (upstream.problem, upstream.cooldownEnd) = (
            problem, now.advanced(by: node == localNode ? .zero : Self.failureCooldown)
        )
        upstream.isHostUnreachable = upstream.isHostUnreachable || isHostUnreachable
        upsert(upstream)
    }

    /// The copy that gets the next request of a visitor, who is known by a number.
    ///
    /// `turn` is another one for each request. `tried` have just failed at this one. `inFlight` says how many requests of this node the
    /// copy at a place is answering.
    public func selectUpstream(
        for affinityKey: UInt64 = 0, rotation: Int, excluding tried: [NodeID] = [], inFlight: (Int) -> Int
    ) -> Selection {
        if policy == .nearest, let localIndex, isEligible(localIndex, tried), !upstreams[localIndex].isDraining,
            inFlight(localIndex) < maxInFlight
        {
            return .upstream(localIndex)
        }
        let healthy = upstreams.indices.filter { isEligible($0, tried) }
        // Out of service is better than nothing.
        let inService = healthy.filter { !upstreams[$0].isDraining }
        let candidates = inService.isEmpty ? healthy : inService
        if candidates.isEmpty { return .unavailable }
        if policy == .sticky {
            let chosen = candidates.max {
                Self.rendezvousScore(upstreams[$0].node, affinityKey)
                    < Self.rendezvousScore(upstreams[$1].node, affinityKey)
            }
            return chosen.flatMap { inFlight($0) < maxInFlight ? .upstream($0) : nil } ?? .allBusy
        }
        let free = candidates.filter { inFlight($0) < maxInFlight }
        if free.isEmpty { return .allBusy }
        guard policy == .nearest else { return Self.selectRoundRobin(free, rotation) }
        let loads = free.map { max(upstreams[$0].load, inFlight($0)) }
        // Of those that have the same to do, each in turn.
        let minLoad = loads.min()
        return Self.selectRoundRobin(zip(free, loads).filter { $0.1 == minLoad }.map(\.0), rotation)
    }

    private func isEligible(_ index: Int, _ tried: [NodeID]) -> Bool {
        upstreams[index].problem == nil && (tried.isEmpty || !tried.contains(upstreams[index].node))
    }

    private static func selectRoundRobin(_ candidates: [Int], _ rotation: Int) -> Selection {
        .upstream(candidates[Int(UInt(bitPattern: rotation) % UInt(candidates.count))])
    }

    /// The highest one wins: all nodes come to the same copy, and when one is gone, only its visitors move.
    private static func rendezvousScore(_ node: NodeID, _ affinityKey: UInt64) -> UInt64 {
        var random = SeededGenerator(seed: node.high ^ affinityKey &* 0x9E37_79B9_7F4A_7C15)
        return random.next()
    }
}
