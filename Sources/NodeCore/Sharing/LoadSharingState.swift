public import Balancing
public import Wire

/// What a node can do for the floating addresses while another node holds them: the shell finds it out.
public struct ShareCapability: Hashable, Sendable {
    /// Where packets for it go.
    public var address: ShareAddress
    /// How many of the web server's new connections it takes beside the others; nil if it answers them only while it holds the
    /// addresses, and then alone.
    public var weight: UInt8?
    /// Which addresses and ports it answers at (`ShareAnnouncement.scope`).
    public var scope: UInt32 = 0
    /// Whether there are services at the floating addresses.
    public var hasServices = false
    /// Those that this node has, each by its port there.
    public var services: [UInt16] = []
    /// Whether it may be answering visitors: it is in service, or has yet to finish.
    public var isBusy = false

    /// A node with this part.
    public init(address: ShareAddress, weight: UInt8?) { (self.address, self.weight) = (address, weight) }
}

/// How a node stands with the others that answer for the floating addresses, for status pages.
public struct ShareStatus: Hashable, Sendable {
    /// Who answers for them; nil while nobody but the holder does.
    public let plan: SharePlan?
    /// Whether the network or a firewall drops this node's packets from or to a floating address.
    public let isBlocked: Bool
    /// Whether a holder has other addresses or ports in its settings, and so passes nothing on to this node.
    public let hasConfigurationMismatch: Bool
    /// Whether the holders keep all visitors for themselves.
    public let isDisabledByHolders: Bool
    /// The other nodes that haven't said that they have answered their last visitor.
    public let busyNodes: Set<NodeID>
}

/// This node's part in answering for the floating addresses, and that of the others.
struct LoadSharingState: Sendable {
    /// What another node says.
    struct Peer: Sendable {
        var announcement: ShareAnnouncement
        var lastSeenAt: Instant
        /// Until when it gets no new connections: it has been silent.
        var cooldownUntil: Instant?
        /// Since when it waits for its place in the ring.
        var waitingSince: Instant?
    }

    /// Whether the network lets this node answer for an address that another one holds.
    struct Probe: Sendable {
        /// A holder has got what this node sent from its address, and its answer has come in for that address.
        var hasSucceeded = false
        /// It got nothing, however often that was tried.
        var isBlocked = false
        var attempts = 0
        var nextAt = Instant.zero
    }

    var capability: ShareCapability?
    /// What the shell was told last.
    var plan: SharePlan?
    /// What the shell has brought into force last: by this, the node takes packets to the addresses.
    var appliedPlan: SharePlan?
    /// Whether connections to the addresses are under way here that a node on its way out finishes first.
    var hasOpenConnections = false
    var probe = Probe()
    var peers: [NodeID: Peer] = [:]
    /// What the others were told last, and which of them.
    var lastSent: ShareAnnouncement?
    var lastRecipients: Set<NodeID> = []
    /// When they are told again: a datagram may get lost.
    var resendAt = Instant.zero
    /// When each holder was told last.
    var lastHeartbeatAt: [NodeID: Instant] = [:]
    /// When the plan may be another without anything happening.
    var replanAt: Instant?

    /// Between two notes to everyone that say the same.
    static let resendInterval = Duration.seconds(2)
    /// Who has said nothing for so long takes no connections.
    static let announcementTimeout = Duration.seconds(7)
    /// Between two notes to a holder, which has to know quickly when a node is gone.
    static let heartbeatInterval = Duration.milliseconds(50)
    /// Who was silent for too long gets connections again after so long.
    static let cooldown = Duration.seconds(1)
    /// The holder is asked so often, with so much time between.
    static let maxProbeAttempts = 20
    static let probeRetryInterval = Duration.milliseconds(300)
    /// What works is tried again after so long: somebody may turn a firewall on.
    static let reprobeInterval = Duration.seconds(5)
    /// A network that refuses may be another one later, and a holder that didn't answer may have had other things to do.
    static let blockedReprobeInterval = Duration.seconds(10)
    /// Two parts of a cluster that meet again wait for each other: not for ever.
    static let ringJoinTimeout = Duration.seconds(3)
    /// The services of a node whose daemon has died are looked for there for so long: systemd starts it again.
    static let lostMemberGracePeriod = Duration.seconds(10)

    /// Another node says how it stands. `patience` is how long a holder waits for that; nil for who holds nothing.
    mutating func receive(_ announcement: ShareAnnouncement, from node: NodeID, timeout: Duration?, at now: Instant) {
        var other = Peer(announcement: announcement, lastSeenAt: now, waitingSince: peers[node]?.waitingSince)
        if let before = peers[node] {
            let wasSilent =
                before.announcement.weight > 0 && (timeout.map { before.lastSeenAt.advanced(by: $0) <= now } ?? false)
            let isCoolingDown = before.cooldownUntil.map { $0 > now && $0 < .forever } ?? false
            other.cooldownUntil =
                wasSilent ? now.advanced(by: Self.cooldown) : isCoolingDown ? before.cooldownUntil : nil
        }
        peers[node] = other
    }

    /// This node holds an address from now on. All others have yet to show that they are there, and who had it before is not
    /// believed in until it does.
    mutating func didBecomeHolder(after former: NodeID?, at now: Instant) {
        for (node, other) in peers where other.lastSeenAt.advanced(by: Self.announcementTimeout) > now {
            peers[node]?.lastSeenAt = now
            if node == former { peers[node]?.cooldownUntil = .forever }
        }
    }

    /// Whether another node may have its place in the ring, and else when it may in any case. `there`: who has one already.
    ///
    /// It must know all of them. Else it would not lead what it doesn't know to all of them, and then end a connection that one
    /// of them has.
    mutating func admitToRing(_ node: NodeID, besides ringMembers: [NodeID], at now: Instant) -> (
        hasPlace: Bool, until: Instant?
    ) {
        guard let other = peers[node], other.announcement.isSharing else { return (false, nil) }
        let since = other.waitingSince ?? now
        let end = since.advanced(by: Self.ringJoinTimeout)
        let knowsAll = ringMembers.allSatisfy {
            other.announcement.knownPeers.contains(ShareAnnouncement.shortID(of: $0))
        }
        guard ringMembers.contains(node) || knowsAll || end <= now else {
            peers[node]?.waitingSince = since
            return (false, end)
        }
        peers[node]?.waitingSince = nil
        return (true, nil)
    }

    /// How many new connections another node takes now, and when that may change by itself.
    func weight(of other: Peer, timeout: Duration?, at now: Instant) -> (weight: UInt8, until: Instant?) {
        guard other.announcement.isSharing, other.announcement.weight > 0 else { return (0, nil) }
        if let cooldownEnd = other.cooldownUntil, cooldownEnd > now { return (0, cooldownEnd) }
        let silentAt = other.lastSeenAt.advanced(by: timeout ?? Self.announcementTimeout)
        return silentAt <= now ? (0, nil) : (other.announcement.weight, silentAt)
    }
}

extension Instant {
    fileprivate static let forever = Instant(nanoseconds: .max)
}
