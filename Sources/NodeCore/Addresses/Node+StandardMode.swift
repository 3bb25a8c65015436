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
        guard configuration.mode == .standard else {
            ignored.increment("advertisement without a seal, but this node's mode is sealed")
            return []
        }
        guard let index = routers.firstIndex(where: { $0.isTargeted(by: advertisement) }) else {
            ignored.increment("advertisement of a virtual router that is not configured here")
            return []
        }
        var actions: [Action] = []
        let routerActions = routers[index].vrrp.receive(advertisement, from: TieBreaker(source), at: now).filter {
            guard case .mismatchDetected(let mismatch) = $0 else { return true }
            return standardMode.mismatchLimiter.record(mismatch, in: advertisement.virtualRouterID, from: source)
        }
        perform(routerActions, of: index, at: now, into: &actions)
        if source != standardMode.primary[isIPv4: source.isIPv4] {
            updateHolder(index, advertisement, source: source, at: now, into: &actions)
        }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Sets the source addresses of this node's advertisements. Without one, the node cannot hold the floating
    /// addresses of that IP version.
    public mutating func update(primary: PrimaryAddresses, at now: Instant) -> [Action] {
        guard !isStopped, configuration.mode == .standard, primary != standardMode.primary else { return [] }
        standardMode.primary = primary
        for index in routers.indices {
            guard let address = primary[isIPv4: routers[index].isIPv4] else { continue }
            routers[index].vrrp.setTieBreaker(TieBreaker(address))
        }
        return reconcileActions(at: now)
    }

    /// Whether this node has a source address for the virtual router's advertisements.
    func canAdvertise(_ router: FloatingRouter) -> Bool {
        configuration.mode == .sealed || standardMode.primary[isIPv4: router.isIPv4] != nil
    }

    /// This node's position in the takeover order. Always 0 in standard mode, because other routers use the RFC's skew
    /// time.
    func rank(for router: FloatingRouter) -> Int {
        configuration.mode == .sealed ? router.rank(of: session.node, in: membershipView) : 0
    }

    /// Updates the known holder from a plain advertisement, whose source need not be a member.
    private mutating func updateHolder(
        _ index: Int, _ advertisement: Advertisement, source: IPAddress, at now: Instant, into actions: inout [Action]
    ) {
        routers[index].lastPeerAdvertisementAt = now
        guard routers[index].vrrp.state != .active else {
            if advertisement.priority != Advertisement.resignationPriority { routers[index].recordOtherActive(at: now) }
            return
        }
        let member = membershipView.nodesByIP[source]
        if advertisement.priority == Advertisement.resignationPriority {
            let isHolder = member.map { $0 == routers[index].holder } ?? (routers[index].externalHolder == source)
            if isHolder { setHolder(index, nil, until: nil, into: &actions) }
            return
        }
        for address in routers[index].addresses { conflicts.clearConflict(address.ip) }
        let until = now.advanced(by: FloatingRouter.holderTimeout(advertisement.interval))
        if let member { return setHolder(index, member, until: until, into: &actions) }
        setExternalHolder(index, source, until: until, into: &actions)
    }

    /// Records and logs that a router outside the cluster holds the addresses.
    private mutating func setExternalHolder(
        _ index: Int, _ externalHolder: IPAddress, until: Instant, into actions: inout [Action]
    ) {
        routers[index].holderExpiresAt = until
        routers[index].holder = nil
        guard routers[index].externalHolder != externalHolder else { return }
        routers[index].externalHolder = externalHolder
        actions += routers[index].addresses.map { .log(.externalHolder($0, externalHolder)) }
    }
}
