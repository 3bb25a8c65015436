internal import ClusterState
public import Membership
internal import Publishing
public import Wire

/// Values that are fixed when the node starts.
struct StartupInfo: Sendable {
    let time: Instant
    /// Whether the node started with its pairing window open.
    let isPairing: Bool
    /// The names of the peers stored by a previous run.
    var storedPeerNames: [NodeID: String]
}

extension Node {
    /// Creates a node that has just started.
    /// - Parameters:
    ///   - session: This run's node ID, incremented boot counter and fresh salt.
    ///   - linkSecret: 32 random bytes for this run's challenges.
    ///   - known: The peers stored by a previous run.
    ///   - random: The source of all the node's random choices.
    public init(
        _ configuration: Configuration, session: Session, linkSecret: [UInt8], known: [KnownPeer],
        random: SeededGenerator, at now: Instant
    ) {
        self.configuration = configuration
        self.session = session
        lastTickAt = now
        diagnosis = Diagnosis(at: now)
        keys = KeyRotation(configuration.keyRing ?? KeyRing(configuration.sealingKeys))
        keyChanges = KeyChangeTracker(keys)
        pairing = configuration.pairing.map {
            Pairing(
                identity: $0.identity, record: $0.record, name: configuration.name, isKeyConfigured: $0.isKeyConfigured,
                configuration: $0.configuration,
                random: SeededGenerator(seed: session.salt), makeNonce: $0.makeNonce, at: now)
        }
        pairing?.updateKeyHistory(keys.ring)
        pairing?.hasPrivatePages = configuration.privatePagesFingerprint != nil
        // The previous run may have stored the keys, but not the pairing record that names the newest one.
        for case .store(let record) in pairing?.keyChanged(to: keys.ring.newest.key) ?? [] {
            pairingWrites.stage(record)
        }
        startup = StartupInfo(
            time: now, isPairing: pairing?.closesAt != nil,
            storedPeerNames: Dictionary(known.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first }))
        link = SealedLink(session: session, sealingKeys: keys.sealingKeys, secret: linkSecret)
        var info = MemberInfo(
            name: configuration.name, httpPort: configuration.live.httpPort, isServing: false, isDraining: false,
            release: 0)
        info.keys = keys.summary
        info.answersTCPProbes = true
        info.replicatesSite = true
        info.readsAppDrainRecords = true
        info.sharesSettings = true
        info.canBeWorker = true
        info.sendsAlerts = true
        privatePagesFingerprint = configuration.privatePagesFingerprint
        info.protectedPathsHash = privatePagesFingerprint
        info.runsJobs = true
        info.keepsPagesClosed = true
        settings = SettingsReplica(
            session, name: configuration.name, store: configuration.settings,
            keyFingerprints: keys.ring.fingerprintValues, discoveryEndsAt: now.advanced(by: configuration.startupDelay),
            at: now)
        site = SiteReplication(
            session, keyFingerprints: keys.ring.fingerprintValues, persisted: configuration.storedSiteState,
            active: configuration.activeRelease)
        site.loss = configuration.recordLoss
        // A version vector assumes that an author knows its own changes, so a node that has lost them is a new author.
        if site.loss != nil { settings.clock = HybridClock(session.node, name: "\(session.salt)") }
        membership = SWIM(
            session: session, info: info, configuration: configuration.membership, known: known,
            seeds: configuration.seeds, random: random, at: now)
        membershipView = MembershipView(of: session.node, among: membership.members)
        mode = configuration.live.mode
        routers = FloatingRouter.makeRouters(for: configuration, node: session.node)
        leaseManager = configuration.live.leasedRouterID.map {
            LeaseManager(
                virtualRouterID: $0, stored: configuration.storedLease, key: keys.ring.newest.key,
                random: random)
        }
        leaseManager?.replica.protectIdentity(storedWith: keys.ring)
    }
}

/// Replacing a node that has given up its duplicate ID, while the daemon keeps running.
extension Node {
    /// The configuration for this node's successor, with the current values of what may have changed since startup.
    /// The caller replaces `pairing` and `storedLease`.
    public var successorConfiguration: Configuration {
        var successor = configuration
        successor.keyRing = keyRing
        successor.privatePagesFingerprint = privatePagesFingerprint
        // The active release only corrects state from a disk. This state is current.
        (successor.storedSiteState, successor.activeRelease) = (storedSiteState, nil)
        successor.recordLoss = site.loss
        return successor
    }

    /// Takes over what the daemon has reported to `previous`, and reports again only if it changes.
    ///
    /// The daemon repeats what follows from the interfaces, such as `setOnWiFi`. An inherited value would make that
    /// call a no-op, and the new virtual routers would keep the configured priority.
    public mutating func inheritReports(from previous: Node) {
        drain = previous.drain
        lifecycle.isDrainedForUpdate = previous.lifecycle.isDrainedForUpdate
        settings = previous.settings
        settings.renew(session)
        site.inheritActivation(from: previous.site)
        apps.programs = previous.apps.programs
        siteGossip.areReleaseSourcesUnreachable = previous.siteGossip.areReleaseSourcesUnreachable
    }
}
