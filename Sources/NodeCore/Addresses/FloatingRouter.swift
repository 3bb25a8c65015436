internal import VRRP
internal import Wire

/// A VRRP virtual router, its floating addresses, and this node's view of their *holder*: the Active node.
struct FloatingRouter: Sendable {
    /// The addresses, which have one IP version and move together. Sealed mode has exactly one; standard mode any
    /// number.
    let addresses: [FloatingAddress]
    var vrrp: VirtualRouter
    /// The node last known to be Active, which may be this node.
    var holder: NodeID?
    /// The source address of the last Active router, if no member is known at that address (standard mode only). It may
    /// still be a member whose IPv6 source address is unknown to gossip.
    var externalHolder: IPAddress?
    /// When the holder is forgotten unless it advertises again.
    var holderExpiresAt: Instant?
    /// When another Active node was first and last seen while this node is also Active.
    private var otherActive: (since: Instant, last: Instant)?
    /// When the last advertisement from another node arrived.
    var lastPeerAdvertisementAt: Instant?
    /// When to extend the address lifetime in the kernel. Set only while Active.
    var renewAt: Instant?
    /// The outgoing handover in progress.
    var handover: Handover?
    /// The incoming handover in progress.
    var incomingHandover: IncomingHandover?
    /// The gossip address of the last successor. Cleared when this node becomes Active again.
    var lastSuccessor: SocketAddress?
    /// Whether an attempt to leave has found no successor since this node became Active.
    var hasHandoverFailed = false
    /// Why individual addresses cannot be held on this node.
    private(set) var faults: [IPAddress: Health.Reason] = [:]
    /// The faults that were last logged.
    private var loggedFaults: [IPAddress: Health.Reason] = [:]
    /// The most recent state transitions, oldest first.
    private(set) var history: [NodeSnapshot.Transition] = []
    /// The total number of state transitions.
    private(set) var transitionCount: UInt64 = 0

    /// Transition counts by target state and reason.
    private(set) var transitionCountsByKind: [NodeSnapshot.TransitionCount.Kind: UInt64] = [:]

    static let maxHistoryCount = 64
    /// How long a silent holder is remembered: four advertisement intervals (given in centiseconds), at least one
    /// second.
    static func holderTimeout(_ interval: UInt16) -> Duration { max(.seconds(1), .milliseconds(40 * Int(interval))) }

    private init(_ addresses: [FloatingAddress], configuration: Node.Configuration, node: NodeID) {
        self.addresses = addresses
        vrrp = VirtualRouter(
            VirtualRouter.Configuration(
                virtualRouterID: addresses.first?.virtualRouterID ?? 1,
                addresses: Self.sortedForAdvertisement(addresses.map(\.ip)),
                interval: configuration.interval, preempt: configuration.preempt,
                preemptDelay: configuration.preemptDelay, stallTolerance: configuration.maxStallDuration,
                gracePeriod: configuration.mode == .sealed ? configuration.livenessGracePeriod : .zero),
            priority: configuration.priority, tieBreaker: TieBreaker(node))
    }

    /// Groups addresses into virtual routers, one per VRID and IP version, preserving their order.
    static func makeRouters(
        for addresses: [FloatingAddress], configuration: Node.Configuration, node: NodeID
    ) -> [FloatingRouter] {
        var groups: [[FloatingAddress]] = []
        for address in addresses {
            if let index = groups.firstIndex(where: { $0.first?.sharesRouter(with: address) == true }) {
                groups[index].append(address)
            } else {
                groups.append([address])
            }
        }
        return groups.map { FloatingRouter($0, configuration: configuration, node: node) }
    }

    /// Whether an advertisement is for this virtual router. VRIDs are scoped per IP version.
    func isTargeted(by advertisement: Advertisement) -> Bool {
        vrrp.configuration.virtualRouterID == advertisement.virtualRouterID
            && addresses.first?.ip.isIPv4 == advertisement.addresses.first?.isIPv4
    }

    /// The node's rendezvous hashing weight for this virtual router; the higher weight is preferred as holder.
    ///
    /// Each virtual router orders the nodes differently, so a failed node's addresses are spread over the remaining
    /// nodes (Thaler and Ravishankar, 1998).
    func weight(of node: NodeID) -> UInt64 {
        let number = UInt64(vrrp.configuration.virtualRouterID) << 1 | (addresses.first?.ip.isIPv4 == true ? 1 : 0)
        var random = SeededGenerator(seed: node.high ^ (node.low &* 0x9E37_79B9_7F4A_7C15) ^ number << 32)
        return random.next()
    }

    /// The members that can take over, best first: by priority, then by weight.
    func successors(in membershipView: MembershipView) -> [MembershipView.Peer] {
        membershipView.candidates.map { ($0, weight(of: $0.node)) }
            .sorted { ($0.0.priority, $0.1) > ($1.0.priority, $1.1) }.map(\.0)
    }

    /// The position of `node` in the takeover order: the number of better candidates, not counting the holder.
    func rank(of node: NodeID, in membershipView: MembershipView) -> Int {
        let own = (vrrp.priority, weight(of: node))
        return membershipView.candidates.count { $0.node != holder && ($0.priority, weight(of: $0.node)) > own }
    }

    /// Orders addresses for an advertisement, with the link-local address first (RFC 9568 §5.2.9).
    private static func sortedForAdvertisement(_ addresses: [IPAddress]) -> [IPAddress] {
        addresses.filter(\.isLinkLocal) + addresses.filter { !$0.isLinkLocal }
    }

    var isIPv4: Bool { addresses.first?.ip.isIPv4 == true }

    /// Whether any router of the VRRP group, including this node, is known to hold the addresses.
    var isHeld: Bool { holder != nil || externalHolder != nil }

    func contains(_ ip: IPAddress) -> Bool { addresses.contains { $0.ip == ip } }

    /// Why the addresses cannot be held on this node. A fault on one address affects all, because they move together.
    var fault: Health.Reason? { addresses.lazy.compactMap { self.faults[$0.ip] }.first }

    /// Sets or clears the fault for one address.
    /// - Returns: Whether the fault changed, and whether to log it. `.starting` is never logged.
    mutating func setFault(_ fault: Health.Reason?, for ip: IPAddress) -> (didChange: Bool, shouldLog: Bool) {
        guard fault != faults[ip] else { return (false, false) }
        faults[ip] = fault
        guard fault != .starting, fault != loggedFaults[ip] else { return (true, false) }
        loggedFaults[ip] = fault
        return (true, true)
    }

    /// The advertisement interval.
    var interval: Duration { .milliseconds(10 * Int(vrrp.configuration.interval)) }

    /// The duration of one handover step: the advertisement interval, clamped to 20–100 ms. The kernel's work takes
    /// time, and a departing holder must not wait long when advertisements are rare.
    var handoverStep: Duration { min(max(interval, .milliseconds(20)), .milliseconds(100)) }

    var nextDeadline: Instant? {
        var earliest = vrrp.nextDeadline
        func consider(_ deadline: Instant?) {
            if let deadline { earliest = min(earliest ?? deadline, deadline) }
        }
        consider(renewAt)
        consider(handover?.retryAt)
        consider(incomingHandover?.deadline)
        consider(holderExpiresAt)
        consider(otherActive?.last.advanced(by: otherActiveTimeout))
        return earliest
    }

    /// Whether two nodes have both been Active for longer than an election needs to resolve it (split brain).
    var isSplitBrain: Bool {
        guard let otherActive else { return false }
        return otherActive.since.duration(to: otherActive.last) > otherActiveTimeout
    }

    private var otherActiveTimeout: Duration { Self.holderTimeout(vrrp.configuration.interval) }

    /// Records that another node advertised while this node is Active.
    mutating func recordOtherActive(at now: Instant) { otherActive = (otherActive?.since ?? now, now) }

    /// Forgets the other Active node if it has gone silent or this node has stepped down.
    mutating func expireOtherActive(at now: Instant) {
        guard let last = otherActive?.last else { return }
        if vrrp.state != .active || last.advanced(by: otherActiveTimeout) <= now { otherActive = nil }
    }

    /// Counts a state transition, and appends it to the bounded history.
    mutating func recordTransition(_ transition: NodeSnapshot.Transition) {
        transitionCount += 1
        transitionCountsByKind[.init(to: transition.to, reason: transition.reason.name), default: 0] += 1
        if history.count == Self.maxHistoryCount { history.removeFirst() }
        history.append(transition)
    }
}
