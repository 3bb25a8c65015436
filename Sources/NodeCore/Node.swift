internal import Membership
public import Publishing
internal import VRRP
public import Wire

/// The whole logic of one node: sealing, membership, election, lights. It touches no socket, clock, file or random
/// source; it is handed what happened and the time, and answers with what to do.
///
/// The same value runs in the daemon, in the simulator and in unit tests.
///
/// Start reading here. Whatever happens to a node comes in by one of its functions and goes the same way: the part that it is
/// for learns from it (`dispatch` says which part has which message), then the node draws its conclusions from all that it
/// knows (`settle`). What is to be done is a list of ``Action``s. Some news is only noted, and judged when its time has come
/// (`deadlineReached`).
///
/// Each part is a value of its own, and a file `Node+…` beside it connects the two.
public struct Node: Sendable {
    let configuration: Configuration
    /// This run of this node.
    public let session: Session
    let startup: StartupInfo

    // MARK: Whom it knows, and how it speaks with them

    var link: SealedLink
    /// The cluster's keys, and who has which.
    var keys: KeyRotation
    var keyNotifications: KeyNotificationState
    /// Nodes that have no key in common with this one; nil where nobody is let in.
    var pairing: Pairing?
    var pairingStorage = PairingStorage()
    var pairingCompleteLimiter = PairingCompleteLimiter()
    var membership: SWIM
    /// What the members mean for election and lights.
    var membershipView: MembershipView
    /// The other node that runs with this one's ID, if there is one.
    var duplicateIdentity: DuplicateIdentity?

    // MARK: The floating addresses

    var routers: [FloatingRouter]
    /// Connections whose end shows that a holder's process has died.
    var lifelines = LifelineMonitor()
    var rebalancer = AddressRebalancer()
    /// Its part in answering for addresses that another node holds.
    var sharing = LoadSharingState()
    var standardMode = StandardModeState()
    /// The address that a DHCP server gives; nil if addresses are configured.
    var leaseManager: LeaseManager?
    /// Machines that are no members and have a floating address.
    var conflicts = AddressConflictDetector()
    /// The floating addresses that other programs have taken from their interface.
    var removalLimiters: [IPAddress: AddressRemovalLimiter] = [:]
    /// How many advertisements have gone out.
    var advertisementCount: UInt64 = 0

    // MARK: The site

    /// Which release all nodes serve, and how far this one is with it.
    public internal(set) var site: SiteReplication
    var siteNotifications = SiteNotificationState()
    /// Whether visitors get the site from this node; nil before that was first decided.
    public internal(set) var siteAccess: SiteAccess?
    /// Stands for this node's private pages (`MemberInfo.privacy`).
    var privatePagesFingerprint: UInt32?
    /// The first bytes of the release that it serves.
    var servedReleasePrefix: UInt64 = 0

    /// What this node and the others say of their copies of the apps.
    var apps = AppReportState()

    // MARK: How it is

    var health = Health.starting
    /// What is taken from the configured priority.
    var priorityPenalty: UInt8 = 0
    var lifecycle = NodeLifecycleState()
    /// What is wrong between this node and others.
    var diagnosis: Diagnosis
    var identifyTracker = IdentifyTracker()
    /// Whether the node has lights that show anything: said to whoever asks it to show itself.
    public var hasLights = true
    /// What its lights show.
    var currentSignal: Signal?
    var ignored = IgnoreCounts()
    /// When `deadlineReached` was called last.
    var lastTickAt: Instant

    // MARK: What happens to a node

    /// A datagram came in.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        if PairingMessage.hasMagicPrefix(datagram) {
            receivePairing(datagram, from: source, at: now, into: &actions)
            reconcile(at: now, into: &actions)
            return actions
        }
        switch link.receive(datagram, from: source, at: now) {
        case .dropped: return []
        case .reply(let bytes): return [.send(bytes, to: .address(source))]
        case .verified(let sender, let reply):
            if let reply { actions.append(.send(reply, to: .address(source))) }
            perform(membership.handleVerifiedPeer(sender, from: source, at: now), at: now, into: &actions)
        case .duplicateIdentity(let other, let reply):
            if let reply { actions.append(.send(reply, to: .address(source))) }
            handleDuplicateNodeID(other, from: source.ip, at: now, into: &actions)
        case .message(let sender, let payload):
            dispatch(payload, from: source, sender: sender, at: now, into: &actions)
        }
        gossipIfDue(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Hands a message to the part of the node that it is for.
    mutating func dispatch(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        switch payload.first {
        case .some(let kind) where MessageKind.membership.contains(kind):
            perform(
                membership.receive(payload, from: source, sender: sender, at: now), at: now, into: &actions)
            if let later = membership.newerSession { handleDuplicateNodeID(later, from: nil, at: now, into: &actions) }
        case MessageKind.advertisement:
            receiveAdvertisement(payload, sender: sender, at: now, into: &actions)
        case MessageKind.livenessQuery: respondToLivenessQuery(from: source, into: &actions)
        case MessageKind.handoverOffer:
            receiveHandoverOffer(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.handoverComplete: receiveHandoverComplete(payload, at: now, into: &actions)
        case MessageKind.lease: receiveLease(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.addressConflict: receiveConflictReport(payload, at: now, into: &actions)
        case MessageKind.keys: receiveKeys(payload, from: source, into: &actions)
        case MessageKind.pairingComplete: receivePairingComplete(payload, at: now, into: &actions)
        case MessageKind.site: receiveSite(payload, sender: sender, at: now, into: &actions)
        case MessageKind.apps: receiveApps(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.programs: receivePrograms(payload, sender: sender, into: &actions)
        case MessageKind.appTraffic: receiveTraffic(payload, sender: sender, into: &actions)
        case MessageKind.shareAnnouncement: receiveShare(payload, sender: sender, at: now)
        case MessageKind.shareProbe: respondToShareProbe(from: sender, into: &actions)
        case MessageKind.shareProbeAck: receiveShareProbeAck(at: now, into: &actions)
        case MessageKind.command:
            receiveCommand(payload, from: source, sender: sender, at: now, into: &actions)
        default: ignored.increment("unknown message kind")
        }
    }

    // MARK: What follows from it

    /// Draws the conclusions anew from all that is known. Later steps rest on earlier ones.
    mutating func reconcile(at now: Instant, into actions: inout [Action]) {
        guard !isStopped else { return }
        // Which release all serve, and whether visitors get it here.
        reconcileSite(at: now, into: &actions)
        // Which address a DHCP server gives, and who asks it.
        reconcileLease(at: now, into: &actions)
        // Which key seals, and who is to be given a newer one.
        reconcileKeys(at: now, into: &actions)
        // Who without a key is let in.
        reconcilePairing(at: now, into: &actions)
        // Which floating addresses this node runs for, and in what place.
        reconcileRouters(at: now, into: &actions)
        // Who else answers for them.
        reconcileSharing(at: now, into: &actions)
        // Whether others may use its apps.
        reconcileApps(at: now, into: &actions)
        // Whose end it wants to hear of at once.
        reconcileLifelines(into: &actions)
        // Whether an address is better off on another node.
        rebalanceAddresses(at: now, into: &actions)
        if isStopping && !sharing.hasOpenConnections && routers.allSatisfy({ $0.vrrp.state != .active }) {
            perform(membership.leave(at: now), at: now, into: &actions)
            lifecycle.isStopped = true
        }
        // What the lights show.
        updateSignal(at: now, into: &actions)
    }

    // MARK: Time

    /// How long gossip may wait for something else to wake the node, which is most often an advertisement: each waking
    /// costs more than what is done then, and membership counts in tenths of a second.
    private static let gossipSlack = Duration.milliseconds(10)

    private mutating func gossipIfDue(at now: Instant, into actions: inout [Action]) {
        guard membership.nextDeadline <= now else { return }
        perform(membership.deadlineReached(at: now), at: now, into: &actions)
    }

    /// The instant to call `deadlineReached(at:)`, unless something else happens before.
    public var nextDeadline: Instant {
        guard !isStopped else { return Instant(nanoseconds: .max) }
        var next = membership.nextDeadline.advanced(by: Self.gossipSlack)
        func consider(_ instant: Instant?) {
            if let instant, instant < next { next = instant }
        }
        for router in routers { consider(router.nextDeadline) }
        consider(leaseManager?.nextDeadline)
        consider(keys.nextDeadline)
        consider(pairing?.nextDeadline)
        consider(pairingStorage.retryAt)
        consider(identifyTracker.nextDeadline)
        consider(duplicateIdentity?.expiresAt)
        consider(conflicts.nextDeadline)
        consider(lifelines.nextDeadline)
        consider(rebalancer.nextDeadline)
        consider(site.nextDeadline)
        consider(appsNextDeadline)
        consider(shareNextDeadline)
        consider(diagnosis.nextCheckAt.advanced(by: Self.gossipSlack))
        if lastTickAt < startupDelayEndsAt { consider(startupDelayEndsAt) }
        if lastTickAt < peerStatusDeadline { consider(peerStatusDeadline) }
        if !lifecycle.hasSynced, lastTickAt < syncDeadline { consider(syncDeadline) }
        if lastTickAt < joinDeadline { consider(joinDeadline) }
        return next
    }

    /// Time has come to, or passed, `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        lastTickAt = max(lastTickAt, now)
        var actions: [Action] = []
        handleIdentifyDeadline(at: now, into: &actions)
        if let end = duplicateIdentity?.expiresAt, end <= now { duplicateIdentity = nil }
        handleConflictsDeadline(at: now, into: &actions)
        gossipIfDue(at: now, into: &actions)
        handleKeysDeadline(at: now, into: &actions)
        handlePairingDeadline(at: now, into: &actions)
        handleExitedHolders(at: now)
        for index in routers.indices { handleRouterDeadline(index, at: now, into: &actions) }
        handleLeaseDeadline(at: now, into: &actions)
        diagnose(at: now, into: &actions)
        perform(site.deadlineReached(at: now), into: &actions)
        handleAppsDeadline(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }
}
