public import ClusterState
internal import Membership
public import Publishing
internal import VRRP
public import Wire

/// The complete logic of one node, as a sans-I/O state machine: sealing, membership, election and lights.
///
/// It uses no socket, clock, file or system randomness. It takes events and the current time, and returns ``Action``s,
/// so the same value runs in the daemon, the simulator and unit tests.
///
/// Start reading here. Every event takes the same path: the responsible component handles it (`dispatch` routes
/// messages), then `reconcile` derives the actions from the whole state. Some events are only recorded, and are
/// evaluated later in `deadlineReached`.
///
/// Each component is a separate value, connected to the node by a `Node+…` file next to it.
public struct Node: Sendable {
    var configuration: Configuration
    /// The identity of the current run of this node.
    public let session: Session
    var startup: StartupInfo

    // MARK: Peers and transport

    /// Encrypts, decrypts and authenticates datagrams.
    var link: SealedLink
    /// The cluster keys, and which member has which.
    var keys: KeyRotation
    var keyChanges: KeyChangeTracker
    /// The pairing state machine; nil if pairing is disabled.
    var pairing: Pairing?
    var pairingWrites = PairingWriteTracker()
    var pairingCompleteLimiter = PairingCompleteLimiter()
    var membership: SWIM
    /// A cached summary of `membership`, for the election and the lights.
    var membershipView: MembershipView
    /// Changes whenever a member's state or info does. Comparing it is cheaper than taking a ``snapshot``.
    public internal(set) var membershipRevision: UInt32 = 0
    /// Set while another running node is known to have this node's ID.
    var duplicateIdentity: DuplicateIdentity?

    // MARK: Floating addresses

    /// One VRRP virtual router for each group of addresses that move together.
    var routers: [FloatingRouter]
    /// The mode in force. It can be a moment behind the settings: see `reconcileMode`.
    var mode: LiveSettings.Mode
    /// The timers that follow a change of the settings.
    var reconfiguration = ReconfigurationState()
    /// Delays log messages about members with other settings.
    var memberMismatches = MismatchLogDelay()
    /// Detects from closed connections that a holder's process has exited.
    var lifelines = LifelineMonitor()
    var rebalancer = AddressRebalancer()
    var cablePreference = CablePreference()
    /// Load sharing for the floating addresses.
    var sharing = LoadSharingState()
    /// Detects failed peers while this node holds an address.
    var peerMonitor = PeerMonitor()
    var badLinks = BadLinkDetector()
    var pauses = PauseEstimator()
    /// The long-lived client connections of all nodes.
    var connections = ConnectionDirectory()
    var standardMode = StandardModeState()
    /// The DHCP lease state; nil if the cluster does not use DHCP.
    var leaseManager: LeaseManager?
    /// Tracks foreign hosts that use a floating address.
    var conflicts = AddressConflictDetector()
    /// A limiter for each floating address that another program has removed from its interface.
    var removalLimiters: [IPAddress: AddressRemovalLimiter] = [:]
    /// The number of sealed advertisements sent.
    var advertisementCount: UInt64 = 0
    /// Until when every sealed advertisement is multicast, because a node that isn't a present member has advertised.
    var multicastUntil = Instant.zero

    // MARK: Settings, site and apps

    /// This node's replica of the cluster's settings.
    public internal(set) var settings: SettingsReplica
    var settingsSync = SettingsSyncState()
    /// The replication state: which release the cluster serves, and this node's progress towards it.
    public internal(set) var site: SiteReplication
    var siteGossip = SiteGossipState()
    /// Whether this node serves the site to clients; nil until first decided.
    public internal(set) var siteAccess: SiteAccess?
    /// A fingerprint of this node's private pages and their access rules.
    var privatePagesFingerprint: UInt32?
    /// The first eight bytes of the served release's ID; 0 for none.
    var servedReleasePrefix: UInt64 = 0

    /// The app instance reports exchanged with peers.
    var apps = AppReportState()

    // MARK: Status

    var health = Health.starting
    /// The amount subtracted from the configured priority.
    var priorityPenalty: UInt8 = 0
    /// Whether this node would hold the floating addresses on a wireless interface.
    var isOnWiFi = false
    /// Until when the routers have a lower priority: see `reconcileIsolationPenalty`.
    var isolationPenaltyEndsAt: Instant?
    var lifecycle = NodeLifecycleState()
    var drain = DrainProgress()
    /// The current problems between this node and others.
    var diagnosis: Diagnosis
    var identifyTracker = IdentifyTracker()
    var button = ButtonState()
    /// Whether the node has working status lights. Reported in responses to identify requests.
    public var hasLights = true
    /// Whether the daemon installs or tries a new system. The lights and the button depend on it.
    var isUpdating = false
    /// The signal that the lights show.
    var currentSignal: Signal?
    /// Counts of the messages that had no effect, by reason.
    var ignored = IgnoreCounts()
    /// When `deadlineReached` was last called.
    var lastTickAt: Instant
    var repeats = RepeatFilter()

    // MARK: Events

    /// Handles an incoming datagram.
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
            // A member that gossip introduced has dropped the first copy.
            if let member = membership.members.first(where: { $0.session == sender }) {
                sendLeaseToNewMember(member, at: now, into: &actions)
            }
        case .duplicateIdentity(let other, let reply):
            if let reply { actions.append(.send(reply, to: .address(source))) }
            handleDuplicateNodeID(other, from: source.ip, at: now, into: &actions)
        case .message(let sender, let payload):
            pauses.recordMessage(from: sender, at: now)
            let hasRecovered = recordMessage(payload, from: sender.node, at: now)
            dispatch(payload, from: source, sender: sender, at: now, into: &actions)
            let isRoutine = repeats.isRoutine(payload, from: sender.node, causing: actions, at: now)
            if isRoutine, !hasRecovered, now < membership.nextDeadline { return actions }
        }
        gossipIfDue(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Routes a decrypted message to its handler.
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
        case MessageKind.settings: receiveSettings(payload, sender: sender, at: now)
        case MessageKind.apps: receiveApps(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.connectors: receiveConnectors(payload, sender: sender, into: &actions)
        case MessageKind.telemetry: actions.append(.receiveTelemetry(Array(payload.dropFirst()), from: sender.node))
        case MessageKind.programs: receivePrograms(payload, sender: sender, into: &actions)
        case MessageKind.appTraffic: receiveTraffic(payload, sender: sender, into: &actions)
        case MessageKind.shareAnnouncement: receiveShareAnnouncement(payload, sender: sender, at: now)
        case MessageKind.shareProbe: respondToShareProbe(from: sender, into: &actions)
        case MessageKind.shareProbeAck: receiveShareProbeAck(at: now, into: &actions)
        case MessageKind.connections: receiveConnections(payload, sender: sender, at: now)
        case MessageKind.ticketKey: actions.append(.addTicketKey(Array(payload.dropFirst())))
        case MessageKind.command:
            receiveCommand(payload, from: source, sender: sender, at: now, into: &actions)
        default: ignored.increment("unknown message kind")
        }
    }

    // MARK: Reconciliation

    /// Derives the necessary actions from the node's whole state. Later steps depend on earlier ones.
    mutating func reconcile(at now: Instant, into actions: inout [Action]) {
        guard !isStopped else { return }
        repeats.lastReconciledAt = now
        // The cluster's settings, and whether this node has them.
        reconcileSettings(at: now, into: &actions)
        // The cluster's release, and whether this node serves it.
        reconcileSite(at: now, into: &actions)
        // The leased address, and which node runs the DHCP client.
        reconcileLease(at: now, into: &actions)
        // The sealing key, and which peers need a newer one.
        reconcileKeys(at: now, into: &actions)
        // The admission of nodes without a key.
        reconcilePairing(at: now, into: &actions)
        reconcileButton(at: now, into: &actions)
        // The mode, and which addresses share a virtual router.
        reconcileMode(at: now, into: &actions)
        admitPendingAddresses(at: now, into: &actions)
        // The floating addresses that this node may hold, and its rank in the takeover order.
        reconcileRouters(at: now, into: &actions)
        // The peers that have failed.
        reconcilePeerMonitor(at: now)
        reconcileIsolationPenalty(at: now, into: &actions)
        // The nodes that share the load of those addresses.
        reconcileSharing(at: now, into: &actions)
        // The clients that wait for a lost node.
        reconcileConnections(at: now, into: &actions)
        // Whether peers may use this node's apps.
        reconcileApps(at: now, into: &actions)
        // The nodes to monitor for a process exit.
        reconcileLifelines(into: &actions)
        // Whether an address should move to a less loaded node.
        rebalanceAddresses(at: now, into: &actions)
        if isStopping && drain.shutdownStartedAt == nil && routers.allSatisfy({ $0.vrrp.state != .active }) {
            perform(membership.leave(at: now), at: now, into: &actions)
            lifecycle.isStopped = true
        }
        // The status lights.
        updateSignal(at: now, into: &actions)
    }

    /// Reconciles after an event that has no actions of its own, and returns the resulting ones.
    mutating func reconcileActions(at now: Instant) -> [Action] {
        var actions: [Action] = []
        reconcile(at: now, into: &actions)
        return actions
    }

    // MARK: Timers

    /// How long gossip may be delayed to share a wakeup with another event, usually an advertisement. A wakeup costs
    /// more than the work itself, and SWIM's timers count in tenths of a second.
    private static let gossipSlack = Duration.milliseconds(10)

    private mutating func gossipIfDue(at now: Instant, into actions: inout [Action]) {
        guard membership.nextDeadline <= now else { return }
        perform(membership.deadlineReached(at: now), at: now, into: &actions)
    }

    /// When to call `deadlineReached(at:)`. Any event can change it.
    public var nextDeadline: Instant {
        guard !isStopped else { return Instant(nanoseconds: .max) }
        var next = membership.nextDeadline.advanced(by: Self.gossipSlack)
        func consider(_ instant: Instant?) {
            if let instant, instant < next { next = instant }
        }
        for router in routers { consider(router.nextDeadline) }
        consider(reconfiguration.modeSwitchDeadline)
        consider(leaseManager?.nextDeadline)
        consider(keys.nextDeadline)
        consider(pairing?.nextDeadline)
        consider(pairingWrites.retryAt)
        consider(identifyTracker.nextDeadline)
        consider(button.windowEndsAt)
        consider(button.refusalEndsAt)
        consider(duplicateIdentity?.expiresAt)
        consider(conflicts.nextDeadline)
        consider(lifelines.nextDeadline)
        consider(rebalancer.nextDeadline)
        consider(settingsSync.needsReconcile || settingsSync.areMembersStale ? lastTickAt : settings.nextDeadline)
        consider(site.nextDeadline)
        consider(appsNextDeadline)
        consider(shareNextDeadline)
        consider(peerMonitor.nextDeadline)
        consider(connections.nextDeadline)
        consider(diagnosis.nextCheckAt.advanced(by: Self.gossipSlack))
        if lastTickAt < startupDelayEndsAt { consider(startupDelayEndsAt) }
        if lastTickAt < peerStatusDeadline { consider(peerStatusDeadline) }
        if !lifecycle.hasSynced, lastTickAt < syncDeadline { consider(syncDeadline) }
        if lastTickAt < joinDeadline { consider(joinDeadline) }
        return next
    }

    /// Runs the timers that are due. Call it at or after `nextDeadline`.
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
        handlePeerMonitorDeadline(at: now, into: &actions)
        for index in routers.indices { handleRouterDeadline(index, at: now, into: &actions) }
        handleLeaseDeadline(at: now, into: &actions)
        diagnose(at: now, into: &actions)
        perform(site.deadlineReached(at: now), into: &actions)
        handleAppsDeadline(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }
}
