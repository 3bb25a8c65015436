internal import Membership
public import VRRP
public import Wire

/// The source addresses of a node's advertisements in standard mode; nil where it has none.
///
/// These are the interface's first IPv4 address and its IPv6 link-local address (RFC 9568 §5.1.1.1, §5.1.2.1), never
/// floating addresses.
public struct PrimaryAddresses: Hashable, Sendable {
    /// The IPv4 address.
    public var ipv4: IPAddress?
    /// The IPv6 link-local address.
    public var ipv6: IPAddress?

    /// Creates a pair of primary addresses.
    public init(ipv4: IPAddress? = nil, ipv6: IPAddress? = nil) {
        self.ipv4 = ipv4
        self.ipv6 = ipv6
    }

    /// The address for the given IP version.
    public subscript(isIPv4 isIPv4: Bool) -> IPAddress? { isIPv4 ? ipv4 : ipv6 }
}

/// Limits log messages about VRRP senders whose configuration differs from this node's.
///
/// Anyone on the LAN can advertise in standard mode. Two conflicting senders, or one with many source addresses, must
/// not flood the log.
struct MismatchLogLimiter: Sendable {
    private struct Key: Hashable {
        let source: IPAddress
        let virtualRouterID: UInt8
        let isIntervalMismatch: Bool
    }

    private var logged: [Key: (last: AdvertisementMismatch, times: Int)] = [:]
    /// More entries than legitimate senders would need. Further mismatches are not logged.
    static let maxEntries = 64
    /// More changes than a legitimate sender would make.
    static let maxLogsPerEntry = 4

    /// Records a mismatch, and returns whether to log it: it is new for this sender and within the limits.
    mutating func record(_ mismatch: AdvertisementMismatch, in virtualRouterID: UInt8, from source: IPAddress) -> Bool {
        let isIntervalMismatch = if case .interval = mismatch { true } else { false }
        let key = Key(source: source, virtualRouterID: virtualRouterID, isIntervalMismatch: isIntervalMismatch)
        guard let before = logged[key] else {
            guard logged.count < Self.maxEntries else { return false }
            logged[key] = (mismatch, 1)
            return true
        }
        guard before.last != mismatch, before.times < Self.maxLogsPerEntry else { return false }
        logged[key] = (mismatch, before.times + 1)
        return true
    }
}

/// State that is needed only in standard mode.
struct StandardModeState: Sendable {
    /// The source addresses of this node's advertisements.
    var primary = PrimaryAddresses()
    var mismatchLimiter = MismatchLogLimiter()
}

/// Standard mode, in which the VRRP group may include routers that are not Bramble nodes.
///
/// Such routers know nothing of node IDs or ranks, so ties are broken by primary address alone (RFC 9568 §6.4.3) and
/// Backups add no rank delay. There are no lifelines or handovers either: addresses move by advertisements alone.
extension Node {
    /// Handles a plain VRRP advertisement that has passed validation in `Advertisement.decode`.
    public mutating func receive(
        _ advertisement: Advertisement, from source: IPAddress, at now: Instant
    ) -> [Action] {
        guard !isStopped else { return [] }
        guard mode == .standard else {
            ignored.increment("advertisement without a seal, but this node's mode is sealed")
            return []
        }
        // A pending address has a holder only if that lists it.
        let targets = routers.indices.filter {
            routers[$0].isTargeted(by: advertisement)
                && (!routers[$0].isPending || routers[$0].isListed(in: advertisement))
        }
        guard !targets.isEmpty else {
            ignored.increment("advertisement of a virtual router that is not configured here")
            return []
        }
        var actions: [Action] = []
        for index in targets { receive(advertisement, for: index, fromAddress: source, at: now, into: &actions) }
        reconcile(at: now, into: &actions)
        return actions
    }

    private mutating func receive(
        _ advertisement: Advertisement, for index: Int, fromAddress source: IPAddress, at now: Instant,
        into actions: inout [Action]
    ) {
        let member = membershipView.nodesByIP[source]
        routers[index].vrrp.linkMargin = linkMargin(for: advertisement, from: member)
        let routerActions = routers[index].vrrp.receive(advertisement, from: TieBreaker(source), at: now).filter {
            guard case .mismatchDetected(let mismatch) = $0 else { return true }
            return member == nil
                && standardMode.mismatchLimiter.record(mismatch, in: advertisement.virtualRouterID, from: source)
        }
        perform(routerActions, of: index, at: now, into: &actions)
        guard source != standardMode.primary[isIPv4: source.isIPv4] else { return }
        if member != nil { logMismatches(ofMember: advertisement, index, at: now, into: &actions) }
        let sender = member.map(RivalRouter.Sender.node) ?? .external(source)
        updateRival(index, advertisement, sender: sender, at: now)
        updateHolder(index, advertisement, sender: sender, isSealed: false, at: now, into: &actions)
    }

    /// Sets the source addresses of this node's advertisements in standard mode. Without one, the node cannot hold the
    /// floating addresses of that IP version, so set them before the mode changes.
    public mutating func update(primary: PrimaryAddresses, at now: Instant) -> [Action] {
        guard !isStopped, primary != standardMode.primary else { return [] }
        standardMode.primary = primary
        updateTieBreakers()
        return reconcileActions(at: now)
    }

    /// Gives each virtual router the tie-breaker of the mode in force.
    mutating func updateTieBreakers() {
        for index in routers.indices {
            let primary = standardMode.primary[isIPv4: routers[index].isIPv4]
            guard let tieBreaker = mode == .sealed ? TieBreaker(session.node) : primary.map({ TieBreaker($0) }) else {
                continue
            }
            routers[index].vrrp.setTieBreaker(tieBreaker)
        }
    }

    /// Whether this node has a source address for the virtual router's advertisements.
    func canAdvertise(_ router: FloatingRouter) -> Bool {
        mode == .sealed || standardMode.primary[isIPv4: router.isIPv4] != nil
    }

    /// This node's position in the takeover order. Always 0 in standard mode, because other routers use the RFC's skew
    /// time.
    func rank(for router: FloatingRouter) -> Int {
        mode == .sealed ? router.rank(of: session.node, in: membershipView) : 0
    }
}
