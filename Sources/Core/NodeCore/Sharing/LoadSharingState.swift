public import Balancing
public import Wire

/// What a node can contribute to load sharing while another node holds the floating addresses. The daemon determines
/// it.
public struct ShareCapability: Hashable, Sendable {
    /// Where peers forward packets for this node.
    public var address: ShareAddress
    /// The node's relative share of new web connections; nil if it does not share them, and so serves either all
    /// of them (as the holder) or none.
    public var weight: UInt8?
    /// A fingerprint of the addresses and ports that the node serves, as announced in `ShareAnnouncement`.
    public var endpointHash: UInt32 = 0
    /// Whether ports other than the web server's (*services*) are shared at the floating addresses.
    public var hasServices = false
    /// The services that this node provides, by their port at the floating addresses.
    public var services: [UInt16] = []
    /// Whether the node may have client connections, because it is in service or still finishing some.
    public var isBusy = false
    /// Whether load sharing was switched off, and the node may still have connections to an address that another node
    /// holds. All nodes keep forwarding packets until none has any.
    public var needsForwarding = false

    /// Creates a capability without services.
    public init(address: ShareAddress, weight: UInt8?) { (self.address, self.weight) = (address, weight) }
}

/// A node's load sharing status, for status pages.
public struct ShareStatus: Hashable, Sendable {
    /// The nodes that serve the floating addresses; nil while only the holder does.
    public let plan: SharePlan?
    /// Whether the network or a firewall drops this node's packets from or to a floating address.
    public let isBlocked: Bool
    /// Whether a holder is configured with different addresses or ports, and so forwards nothing to this node.
    public let hasConfigurationMismatch: Bool
    /// Whether the holders serve all clients themselves.
    public let isDisabledByHolders: Bool
    /// The peers that have not reported finishing their last client connection.
    public let busyNodes: Set<NodeID>
}

/// The load sharing state of this node and its peers.
///
/// The *holder* of a floating address spreads new connections over the nodes. A packet of an unknown connection is
/// passed from node to node, along the *forwarding ring*, until it reaches the node that owns the connection.
struct LoadSharingState: Sendable {
    /// A peer's last announcement and its timers.
    struct Peer: Sendable {
        var announcement: ShareAnnouncement
        var lastSeenAt: Instant
        /// Until when the peer gets no new connections, after it missed heartbeats.
        var cooldownUntil: Instant?
        /// Since when the peer has been waiting to join the forwarding ring.
        var waitingSince: Instant?
    }

    /// The state of the test whether the network lets this node use an address that another node holds.
    struct Probe: Sendable {
        /// Whether a holder received the probe from its address, and its response arrived here.
        var hasSucceeded = false
        /// Whether all attempts went unanswered.
        var isBlocked = false
        var attempts = 0
        var nextAt = Instant.zero
    }

    var capability: ShareCapability?
    /// The plan last passed to the daemon.
    var plan: SharePlan?
    /// The plan that the daemon last applied, by which this node handles packets.
    var appliedPlan: SharePlan?
    var probe = Probe()
    var peers: [NodeID: Peer] = [:]
    var serviceStarts = ServiceStarts()
    /// The last announcement sent.
    var lastSent: ShareAnnouncement?
    var lastRecipients: Set<NodeID> = []
    /// When to resend the announcement, in case a datagram was lost.
    var resendAt = Instant.zero
    /// When each holder was last sent a heartbeat.
    var lastHeartbeatAt: [NodeID: Instant] = [:]
    /// The peers that hold an address, and since when they have done so without a break.
    var holders: [NodeID: Instant] = [:]
    var inheritedHangs = InheritedHangs()
    /// When a timeout may change the plan.
    var replanAt: Instant?

    /// The time between two unchanged announcements to all peers.
    static let resendInterval = Duration.seconds(2)
    /// How long a peer may be silent before it gets no new connections.
    static let announcementTimeout = Duration.seconds(7)
    /// The time between two heartbeats of earlier versions, which don't answer every advertisement.
    static let heartbeatInterval = Duration.milliseconds(50)
    /// How long a peer that missed heartbeats waits before it gets connections again.
    static let cooldown = Duration.seconds(1)
    /// How many unanswered probes, `probeRetryInterval` apart, mean that the network blocks them.
    static let maxProbeAttempts = 20
    static let probeRetryInterval = Duration.milliseconds(300)
    /// When to probe again after a success, because someone may turn on a firewall.
    static let reprobeInterval = Duration.seconds(5)
    /// When to probe again after a failure. The network may change, or the holder may have been busy.
    static let blockedReprobeInterval = Duration.seconds(10)
    /// The maximum wait to join the ring. Without it, two healed partitions would wait for each other forever.
    static let ringJoinTimeout = Duration.seconds(3)
    /// How long a dead daemon's services stay in the plan, while systemd restarts it.
    static let lostMemberGracePeriod = Duration.seconds(10)

    /// Records a peer's announcement. `timeout` is the heartbeat timeout, or nil if this node holds no address.
    mutating func receive(_ announcement: ShareAnnouncement, from node: NodeID, timeout: Duration?, at now: Instant) {
        var peer = Peer(announcement: announcement, lastSeenAt: now, waitingSince: peers[node]?.waitingSince)
        if let before = peers[node] {
            let wasSilent =
                before.announcement.weight > 0 && (timeout.map { before.lastSeenAt.advanced(by: $0) <= now } ?? false)
            let isCoolingDown = before.cooldownUntil.map { $0 > now && $0 < .forever } ?? false
            peer.cooldownUntil =
                wasSilent ? now.advanced(by: Self.cooldown) : isCoolingDown ? before.cooldownUntil : nil
        }
        peers[node] = peer
    }

    /// Keeps new connections away from a peer that has just recovered from a failure.
    mutating func startCooldown(of node: NodeID, at now: Instant) {
        let end = max(peers[node]?.cooldownUntil ?? now, now.advanced(by: Self.cooldown))
        peers[node]?.cooldownUntil = end
    }

    /// Restarts the peers' heartbeat timers, because this node has become a holder. The former holder gets no
    /// connections until it sends a heartbeat.
    mutating func didBecomeHolder(after former: NodeID?, at now: Instant) {
        for (node, peer) in peers where peer.lastSeenAt.advanced(by: Self.announcementTimeout) > now {
            peers[node]?.lastSeenAt = now
            if node == former { peers[node]?.cooldownUntil = .forever }
        }
    }

    /// Decides whether a peer may join the forwarding ring, and otherwise returns when its wait times out.
    ///
    /// The peer must know all `ringMembers`. Otherwise it would skip some when it forwards an unknown packet, and then
    /// reset a connection that one of them owns.
    mutating func admitToRing(_ node: NodeID, besides ringMembers: [NodeID], at now: Instant) -> (
        isAdmitted: Bool, until: Instant?
    ) {
        guard let peer = peers[node], peer.announcement.isSharing else { return (false, nil) }
        let since = peer.waitingSince ?? now
        let end = since.advanced(by: Self.ringJoinTimeout)
        let knowsAll = ringMembers.allSatisfy {
            peer.announcement.knownPeers.contains(ShareAnnouncement.shortID(of: $0))
        }
        guard ringMembers.contains(node) || knowsAll || end <= now else {
            peers[node]?.waitingSince = since
            return (false, end)
        }
        peers[node]?.waitingSince = nil
        return (true, nil)
    }

    /// Whether no node forwards packets to `node` any more, as far as they have said so.
    func isOutOfAllRings(_ node: NodeID) -> Bool {
        let id = ShareAnnouncement.shortID(of: node)
        return (appliedPlan?.members ?? []).allSatisfy { member in
            let knownPeers = member.isDaemonDown ? nil : peers[member.node]?.announcement.knownPeers
            return member.node != node && knownPeers?.contains(id) != true
        }
    }

    /// A peer's current weight for new connections, and when a timeout may change it.
    func weight(of peer: Peer, timeout: Duration?, at now: Instant) -> (weight: UInt8, until: Instant?) {
        guard peer.announcement.isSharing, peer.announcement.weight > 0 else { return (0, nil) }
        if let cooldownEnd = peer.cooldownUntil, cooldownEnd > now { return (0, cooldownEnd) }
        let silentAt = peer.lastSeenAt.advanced(by: timeout ?? Self.announcementTimeout)
        return silentAt <= now ? (0, nil) : (peer.announcement.weight, silentAt)
    }
}

extension Instant {
    fileprivate static let forever = Instant(nanoseconds: .max)
}
