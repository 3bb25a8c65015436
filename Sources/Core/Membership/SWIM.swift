public import Wire

/// One node's state machine for the SWIM membership protocol with the Lifeguard extensions.
///
/// It performs no I/O: it takes events and the time, and returns actions. The same inputs and seed give the same
/// actions. Payloads are plaintext; `SealedLink` handles encryption and sender verification.
public struct SWIM: Sendable {
    /// An effect for the caller to perform. Actions must be performed in the order returned.
    public enum Action: Sendable, Equatable {
        /// Seal the payload and send it to this address.
        case send([UInt8], to: SocketAddress)
        /// Seal the payload and broadcast it on every interface.
        case broadcast([UInt8])
        /// A member changed. `before` is its previous state, or nil if the member is new.
        case changed(Member, before: Member.State?)
        /// Replace the list of known peers on disk.
        case store([KnownPeer])
        /// A message or record was ignored; count it.
        case ignored(IgnoreReason)
    }

    /// The local session.
    public let session: Session
    /// The tuning parameters.
    public let configuration: Configuration

    /// A newer session with this node's ID that a member has reported. Members that know of it ignore the local
    /// session.
    public internal(set) var newerSession: Session?

    /// The verified senders that use an unsupported protocol version: one entry per node, at most eight, most recent
    /// last.
    public internal(set) var versionMismatches: [VersionMismatch] = []

    /// The record that this node gossips about itself.
    var localRecord: MemberRecord
    var localStateSince: Instant
    /// The local address as peers see it; `localRecord.address` stays nil.
    var observedAddress: SocketAddress?
    var peerTable = PeerTable()
    var random: SeededGenerator
    var healthMultiplier: LocalHealthMultiplier
    var knownPeerCache: KnownPeerCache
    var helloSchedule = HelloSchedule()

    var probeList = ProbeList()
    /// The outstanding probes that this node has started.
    var probes: [Probe] = []
    /// The outstanding probes that this node performs for other members.
    var relays: [RelayedProbe] = []
    var lastSequence: UInt32 = 0
    var nextProbeAt: Instant
    var pathMonitor = PathMonitor()
    var links: [NodeID: LinkEstimator] = [:]
    var mtuProbe: MTUProbe?
    var nextMTUProbeAt: Instant

    var gossipQueue = GossipQueue()
    var nextGossipAt: Instant
    var nextSyncAt: Instant
    var syncRateLimiter = SyncRateLimiter()

    /// When the caller last passed in an event. Used to detect a stall of the local process.
    var lastInputAt: Instant

    /// Creates the state of a node that has just started.
    ///
    /// - Parameters:
    ///   - session: the local session; its boot counter must already be synced to disk.
    ///   - info: the metadata that the node publishes.
    ///   - configuration: the tuning parameters, usually `.lan`.
    ///   - known: the peers from the last `Action.store`, of this run or an earlier one.
    ///   - seeds: configured addresses of peers that a broadcast may not reach.
    ///   - random: the source of all randomness.
    ///   - now: the current time.
    public init(
        session: Session, info: MemberInfo, configuration: Configuration, known: [KnownPeer], seeds: [SocketAddress],
        random: SeededGenerator, at now: Instant
    ) {
        self.session = session
        self.configuration = configuration
        self.random = random
        localRecord = MemberRecord(session: session, counter: 0, state: .alive, info: info)
        localRecord.info.versions = configuration.versions
        localStateSince = now
        healthMultiplier = LocalHealthMultiplier(maxScore: configuration.maxLocalHealthScore)
        knownPeerCache = KnownPeerCache(known, except: session.node, limit: configuration.maxMembers)
        let offset = Duration.nanoseconds(
            Int64.random(in: 0...configuration.probeInterval.wholeNanoseconds, using: &self.random))
        nextProbeAt = now.advanced(by: offset)
        nextGossipAt = now
        nextSyncAt = now.advanced(by: configuration.syncInterval)
        nextMTUProbeAt = now.advanced(by: configuration.mtuProbeInterval)
        lastInputAt = now
        restoreTombstones(known, at: now)
        startDiscovery(seeds: seeds, at: now)
    }

    /// All current and former members that are not forgotten, including the local node, sorted by node ID.
    public var members: [Member] {
        var members = peerTable.peers.compactMap { $0.isForgotten ? nil : $0.member }
        members.insert(localMember, at: members.firstIndex { session.node < $0.id } ?? members.count)
        return members
    }

    /// The peers from earlier runs that have not been seen in this run, sorted by node ID.
    public var unseenPeers: [KnownPeer] {
        knownPeerCache.known.filter { peerTable[$0.id] == nil && $0.forgottenIncarnation == nil }
    }

    /// Lifeguard's local health score: from 0 (healthy) to `Configuration.maxLocalHealthScore`.
    public var localHealthScore: Int { healthMultiplier.score }

    /// The measured quality of the link to a member.
    public func linkQuality(to node: NodeID) -> LinkQuality { links[node]?.quality ?? LinkQuality() }

    /// Replaces the local node's metadata and gossips the change.
    public mutating func update(_ info: MemberInfo, at now: Instant) -> [Action] {
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        var info = info
        info.versions = configuration.versions
        guard !isLeaving, info != localRecord.info else { return actions }
        localRecord.info = info
        incrementIncarnation(at: now, into: &actions)
        return actions
    }

    /// Leaves the cluster gracefully and notifies all members at once, so that they do not mistake the silence for a
    /// crash.
    ///
    /// The node may stop afterwards. While it runs, it gossips its departure and answers probes, but sends no probes
    /// itself.
    public mutating func leave(at now: Instant) -> [Action] {
        guard !isLeaving else { return [] }
        var actions: [Action] = []
        localRecord.state = .left
        localStateSince = now
        probes = []
        relays = []
        incrementIncarnation(at: now, into: &actions)
        for peer in peerTable.peers where peer.state.isPresent {
            send(.gossip, to: peer, into: &actions)
        }
        storePeers(at: now, into: &actions)
        return actions
    }

    var isLeaving: Bool { localRecord.state == .left }

    var localMember: Member {
        Member(
            session: session, address: observedAddress, state: localRecord.state, incarnation: localRecord.incarnation,
            info: localRecord.info,
            since: localStateSince)
    }

    /// Increments the local incarnation, past `counter` if given, and gossips the new record.
    mutating func incrementIncarnation(above counter: UInt32? = nil, at now: Instant, into actions: inout [Action]) {
        localRecord.counter = max(localRecord.counter, counter ?? 0)
        if localRecord.counter < .max { localRecord.counter += 1 }
        enqueueGossip(session.node, at: now)
        actions.append(.changed(localMember, before: isLeaving ? .alive : localRecord.state))
    }
}
