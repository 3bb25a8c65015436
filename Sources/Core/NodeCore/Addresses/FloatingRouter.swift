internal import VRRP
internal import Wire

/// A VRRP virtual router, its floating addresses, and this node's view of their *holder*: the Active node.
struct FloatingRouter: Sendable {
    /// The addresses, which have one IP version and move together. Sealed mode has exactly one; standard mode any
    /// number.
    private(set) var addresses: [FloatingAddress]
    var vrrp: VirtualRouter
    /// Whether this is a new address that waits, idle, to join its group in standard mode. It joins once this node can
    /// hold it, because a fault on one address would take the whole group down.
    var isPending = false
    /// The node last known to be Active, which may be this node.
    var holder: NodeID?
    /// The source address of the last Active router, if no member is known at that address (standard mode only). It may
    /// still be a member whose IPv6 source address is unknown to gossip.
    var externalHolder: IPAddress?
    /// The addresses that another holder advertises. In standard mode some of `addresses` may be missing.
    var holderAddresses: [IPAddress] = []
    /// Another router that advertises this VRID, but not all of these addresses.
    var rival: RivalRouter?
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

    /// Creates an idle router.
    init(_ addresses: [FloatingAddress], mode: LiveSettings.Mode, configuration: Node.Configuration, node: NodeID) {
        self.addresses = addresses
        vrrp = VirtualRouter(
            Self.vrrpConfiguration(for: addresses, mode: mode, configuration), priority: configuration.live.priority,
            tieBreaker: TieBreaker(node))
    }

    /// The settings of the VRRP state machine for these addresses.
    static func vrrpConfiguration(
        for addresses: [FloatingAddress], mode: LiveSettings.Mode, _ configuration: Node.Configuration
    ) -> VirtualRouter.Configuration {
        VirtualRouter.Configuration(
            virtualRouterID: addresses.first?.virtualRouterID ?? 1,
            addresses: sortedForAdvertisement(addresses.map(\.ip)),
            interval: configuration.live.interval, preempt: configuration.live.preempt,
            preemptDelay: configuration.live.preemptDelay, stallTolerance: configuration.maxStallDuration,
            gracePeriod: mode == .sealed ? configuration.livenessGracePeriod : .zero)
    }

    /// Creates the routers of a starting node.
    static func makeRouters(for configuration: Node.Configuration, node: NodeID) -> [FloatingRouter] {
        let mode = configuration.live.mode
        return groups(of: configuration.live.floatingAddresses, mode: mode).map {
            FloatingRouter($0, mode: mode, configuration: configuration, node: node)
        }
    }

    /// Groups addresses into virtual routers, preserving their order: one per address in sealed mode, otherwise one per
    /// VRID and IP version.
    static func groups(of addresses: [FloatingAddress], mode: LiveSettings.Mode) -> [[FloatingAddress]] {
        var groups: [[FloatingAddress]] = []
        for address in addresses {
            if mode == .standard, let index = groups.firstIndex(where: { $0[0].sharesRouter(with: address) }) {
                groups[index].append(address)
            } else {
                groups.append([address])
            }
        }
        return groups
    }

    /// Replaces the addresses, each with what its router in `previous` knew about it. A new address gets the fault
    /// `.starting`, so that it isn't claimed before the daemon has probed for conflicts.
    mutating func setAddresses(_ new: [FloatingAddress], from previous: [FloatingRouter]) {
        (addresses, faults, loggedFaults) = (new, [:], [:])
        for ip in new.map(\.ip) {
            guard let source = previous.first(where: { $0.contains(ip) }) else {
                faults[ip] = .starting
                continue
            }
            (faults[ip], loggedFaults[ip]) = (source.faults[ip], source.loggedFaults[ip])
            if source.holder == holder, source.holderAddresses.contains(ip), !holderAddresses.contains(ip) {
                holderAddresses.append(ip)
            }
        }
    }

    /// Whether an advertisement has this router's VRID, which is scoped per IP version.
    func isTargeted(by advertisement: Advertisement) -> Bool {
        vrrp.configuration.virtualRouterID == advertisement.virtualRouterID
            && addresses.first?.ip.isIPv4 == advertisement.addresses.first?.isIPv4
    }

    /// Whether an advertisement lists any of this router's addresses.
    func isListed(in advertisement: Advertisement) -> Bool { advertisement.addresses.contains(where: contains) }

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

    /// Whether the holder really has this address: it is this node, or it advertises the address.
    func isHeld(_ ip: IPAddress) -> Bool { vrrp.state == .active || isHeld && holderAddresses.contains(ip) }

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
        consider(rival?.expiresAt)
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
