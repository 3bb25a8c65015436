public import Membership
internal import Publishing
public import Wire

/// What a node knows from its start on.
struct Start: Sendable {
    /// When it started.
    let at: Instant
    /// Whether it looks for others without a key before it does anything else.
    let gathers: Bool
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
        latest = now
        diagnosis = Diagnosis(at: now)
        keys = KeyRotation(configuration.keyRing ?? KeyRing(configuration.sealingKeys))
        keyNews = KeyNews(keys)
        pairing = configuration.pairing.map {
            Pairing(
                identity: $0.identity, record: $0.record, name: configuration.name, isFixed: $0.isKeyConfigured,
                configuration: $0.configuration,
                random: SeededGenerator(seed: session.salt), nonces: $0.nonces, at: now)
        }
        pairing?.follow(keys.ring)
        // The keys may have got to the disk, and the record that names the newest not.
        for case .store(let record) in pairing?.keyChanged(to: keys.ring.newest.key) ?? [] {
            pairingStorage.begin(record)
        }
        start = Start(
            at: now, gathers: pairing?.closesAt != nil,
            formerPeers: Dictionary(known.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first }))
        link = SealedLink(session: session, sealingKeys: keys.sealingKeys, secret: linkSecret)
        var info = MemberInfo(
            name: configuration.name, httpPort: configuration.httpPort, serving: false, draining: false, release: 0)
        info.keys = keys.held
        info.answersKnocks = true
        info.sharesSite = true
        privacy = configuration.privacy
        info.privacy = privacy
        site = SiteAgreement(
            session, keyMarks: keys.ring.marks, kept: configuration.keptSite,
            active: configuration.activeRelease)
        membership = SWIM(
            session: session, info: info, configuration: configuration.membership, known: known,
            seeds: configuration.seeds, random: random, at: now)
        company = Company(of: session.node, among: membership.members)
        routers = FloatingRouter.routers(of: configuration.floating, configuration: configuration, node: session.node)
        leasing = configuration.leasedRouterID.map {
            LeaseKeeper(
                virtualRouterID: $0, remembered: configuration.rememberedLease, key: keys.ring.newest.key,
                random: random)
        }
    }
}
