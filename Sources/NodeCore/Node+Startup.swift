public import Membership
internal import Publishing
public import Wire

/// What a node knows from its start on.
struct StartupInfo: Sendable {
    /// When it started.
    let time: Instant
    /// Whether it looks for others without a key before it does anything else.
    let isPairing: Bool
    /// The names of the peers that an earlier run has known.
    let formerPeers: [NodeID: String]
}

extension Node {
    /// A node that has just started.
    /// - Parameters:
    ///   - session: this run: the node ID, the boot counter that was raised for it, fresh salt.
    ///   - linkSecret: 32 random bytes of this run, for the challenges.
    ///   - known: the peers that an earlier run kept on disk.
    ///   - random: drives every choice the node leaves to chance.
    public init(
        _ configuration: Configuration, session: Session, linkSecret: [UInt8], known: [KnownPeer],
        random: SeededGenerator, at now: Instant
    ) {
        self.configuration = configuration
        self.session = session
        lastTickAt = now
        diagnosis = Diagnosis(at: now)
        keys = KeyRotation(configuration.keyRing ?? KeyRing(configuration.sealingKeys))
        keyNotifications = KeyNotificationState(keys)
        pairing = configuration.pairing.map {
            Pairing(
                identity: $0.identity, record: $0.record, name: configuration.name, isKeyConfigured: $0.isKeyConfigured,
                configuration: $0.configuration,
                random: SeededGenerator(seed: session.salt), makeNonce: $0.makeNonce, at: now)
        }
        pairing?.updateKeyHistory(keys.ring)
        // The keys may have got to the disk, and the record that names the newest not.
        for case .store(let record) in pairing?.keyChanged(to: keys.ring.newest.key) ?? [] {
            pairingStorage.stage(record)
        }
        startup = StartupInfo(
            time: now, isPairing: pairing?.closesAt != nil,
            formerPeers: Dictionary(known.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first }))
        link = SealedLink(session: session, sealingKeys: keys.sealingKeys, secret: linkSecret)
        var info = MemberInfo(
            name: configuration.name, httpPort: configuration.httpPort, isServing: false, isDraining: false, release: 0)
        info.keys = keys.summary
        info.answersTCPProbes = true
        info.replicatesSite = true
        privatePagesFingerprint = configuration.privatePagesFingerprint
        info.protectedPathsHash = privatePagesFingerprint
        site = SiteReplication(
            session, keyFingerprints: keys.ring.fingerprintValues, persisted: configuration.storedSiteState,
            active: configuration.activeRelease)
        membership = SWIM(
            session: session, info: info, configuration: configuration.membership, known: known,
            seeds: configuration.seeds, random: random, at: now)
        membershipView = MembershipView(of: session.node, among: membership.members)
        routers = FloatingRouter.routers(
            of: configuration.floatingAddresses, configuration: configuration, node: session.node)
        leaseManager = configuration.leasedRouterID.map {
            LeaseManager(
                virtualRouterID: $0, stored: configuration.storedLease, key: keys.ring.newest.key,
                random: random)
        }
    }
}
