import Balancing
import ClusterState
import Membership
import NodeCore
import Publishing
import Releases
import VRRP
import Wire

/// A whole node on the simulated network: the same value that runs in the daemon, sealing included. This type passes
/// events to the node and executes its actions, as the daemon's event loop does.
struct NodeHost: SimulatedHost {
    private var factory: NodeFactory
    var node: Node
    var random: SeededGenerator
    private(set) var flawInjector: FlawInjector
    private var checkedHealth = Health.healthy
    /// Whether the damage found at the start persists. Activating a missing release must reach `NoHalfRelease` instead.
    private var isSiteDamaged: Bool
    var health: Health { isSiteDamaged ? Health([.storeUnreadable("the site is damaged")]) : checkedHealth }
    /// The drain state that was on the disk at the start. It is stored apart from the replicated records.
    private var wasDraining: Bool
    private var hasStoppedReceiving = false
    private var lifelines: [LifelinePeer] = []
    private var pendingTCPProbes: [SocketAddress: LifelinePeer] = [:]
    var store: SiteStore
    var settingsDaemon: SettingsDaemon
    var commands = CommandTracker()
    /// Nil unless the cluster has a drain timeout.
    var drain: DrainReporter?
    private var keyStore: KeyStore
    /// Updated whenever the node logs a member change.
    private(set) var clusterView: [String] = []
    private(set) var lights = ""
    private(set) var forwarder = ConnectionForwarder()

    /// Marks a datagram as an advertisement of standard mode, which really has an IP protocol of its own.
    private static let plainVRRPPrefix = Array("VRRP".utf8)

    init(_ boot: HostBoot, _ cluster: ClusterSettings, firstFile: SettingValues = [:], flaw: Flaw? = nil) {
        random = boot.random
        flawInjector = FlawInjector(flaw)
        keyStore = KeyStore(delay: cluster.keyStoreDelay, flaw: flaw)
        store = SiteStore(boot)
        isSiteDamaged = store.isDamaged
        settingsDaemon = SettingsDaemon(boot, firstFile: firstFile, flaw: flaw)
        wasDraining = boot.disk["draining"] == [1]
        drain = cluster.drainTimeout.map { DrainReporter(timeout: $0, at: boot.now) }
        let session = NodeFactory.session(for: boot, using: &random)
        factory = NodeFactory(boot, cluster, using: &random)
        node = factory.makeNode(
            session, from: boot, settings: settingsDaemon.startupStore, store: store, using: &random)
    }

    // MARK: - Events

    mutating func start(at now: Instant) -> [HostAction] {
        // The first line tells a loss without releases and peers from none.
        let lossWrite = HostAction.store("loss", node.site.loss.map { Array("lost\n\($0.text)".utf8) } ?? [])
        return factory.storeIdentity(node.session) + [settingsDaemon.fileWrite, lossWrite]
            + execute(node.restoreDraining(wasDraining, at: now), at: now)
            + execute(node.update(health: health, release: 1, at: now), at: now) + reportLocalSite(at: now)
            + execute(node.setShareCapability(shareCapability, at: now), at: now)
            + execute(node.update(primary: PrimaryAddresses(ipv4: factory.id.address.ip), at: now), at: now)
    }

    /// Puts new settings in force, as the daemon's node thread does.
    mutating func reconfigure(_ settings: LiveSettings, at now: Instant) -> [HostAction] {
        execute(node.reconfigure(settings, at: now), at: now)
            + execute(node.setShareCapability(shareCapability, at: now), at: now)
    }

    /// Always has the host's initial address, which identifies it even after an address change.
    private var shareCapability: ShareCapability {
        let shares = node.liveSettings.mode == .sealed
        var capability = ShareCapability(
            address: ShareAddress(ipv4: factory.id.address.ip, ipv6: nil), weight: shares ? 1 : nil)
        // Simulated connections never end.
        capability.needsForwarding = !shares
        capability.isBusy = drain != nil && node.isBusy
        return capability
    }

    /// Reports the numbers of open connections and requests to the node, if the host has clients.
    private mutating func reportCounts(at now: Instant) -> [HostAction] {
        guard drain != nil else { return [] }
        let capability = shareCapability
        return execute(drain?.report(to: &node, sharing: capability, at: now) ?? [], at: now)
    }

    mutating func receive(_ bytes: [UInt8], from source: SocketAddress, at now: Instant) -> [HostAction] {
        if flawInjector.flaw == .stopsReceivingAfterJunk {
            if bytes.count == 1 { hasStoppedReceiving = true }
            if hasStoppedReceiving { return [] }
        }
        if bytes.starts(with: Self.plainVRRPPrefix),
            let advertisement = try? Advertisement.decode(sealed: bytes.dropFirst(Self.plainVRRPPrefix.count))
        {
            return execute(node.receive(advertisement, from: source.ip, at: now), at: now)
        }
        let flawActions =
            flawInjector.flaw == .obeysUnsealedDatagrams && bytes.count == 1 ? setDraining(true, at: now) : []
        return flawActions + execute(node.receive(bytes, from: source, at: now), at: now) + reportCounts(at: now)
    }

    mutating func deadlineReached(at now: Instant) -> [HostAction] {
        var actions: [HostAction] = []
        if let ring = keyStore.takeStored(at: now) { actions = execute(node.keysStored(ring, at: now), at: now) }
        while let (writes, notify) = store.completeNextOperation(at: now) {
            let keepsWrites =
                flawInjector.flaw != .losesSiteWrites
                && (flawInjector.flaw != .losesLastRevocation || !node.records.tokens.isEmpty)
            actions += (keepsWrites ? writes : []) + execute(node.updateSite(at: now, notify), at: now)
        }
        if isSiteDamaged, !store.isDamaged { actions += setHealth(checkedHealth, at: now) }
        actions += completeSettingsOperations(at: now) + recoverRecords(at: now) + applyReleaseFlaws(at: now)
        return actions + execute(node.deadlineReached(at: now), at: now) + reportCounts(at: now)
    }

    mutating func lifelineBroke(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return execute(node.lifelineClosed(peer.node, at: now), at: now)
    }

    mutating func lifelineRefused(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return execute(node.lifelineRefused(peer.node, at: now), at: now)
    }

    mutating func livenessProbeSucceeded(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return execute(node.livenessProbeSucceeded(peer.node, at: now), at: now)
    }

    mutating func tcpProbeCompleted(_ address: SocketAddress, _ result: TCPProbeResult, at now: Instant) -> [HostAction]
    {
        guard let peer = pendingTCPProbes.removeValue(forKey: address) else { return [] }
        return execute(node.tcpProbeCompleted(.member(peer), result, at: now), at: now)
    }

    mutating func addressChanged(at now: Instant) -> [HostAction] { execute(node.addressesChanged(at: now), at: now) }

    var hasStopped: Bool { node.isStopped }

    mutating func stop(at now: Instant) -> [HostAction] {
        execute(drain?.stop(&node, at: now) ?? node.stop(at: now), at: now)
    }

    /// Reports the result of the daemon's health check to the node.
    mutating func setHealth(_ health: Health, at now: Instant) -> [HostAction] {
        (checkedHealth, isSiteDamaged) = (health, isSiteDamaged && store.isDamaged)
        return execute(node.update(health: self.health, release: 1, at: now), at: now)
    }

    // MARK: - Observable state

    var snapshot: NodeSnapshot { node.snapshot }
    var sharePlan: SharePlan? { forwarder.plan }

    var nextDeadline: Instant? {
        [
            node.nextDeadline, node.stopDeadline, keyStore.nextDeadline, store.nextDeadline, drain?.nextDeadline,
            settingsDaemon.nextDeadline,
        ]
        .compactMap { $0 }.min()
    }

    var isHealthy: Bool {
        health.isServing && !node.isDraining && node.siteAccess?.isBlocked != true && node.stopDeadline == nil
    }

    var reportedAsServed: [IPAddress] {
        let problems = flawInjector.flaw == .hidesAddressProblems ? [] : node.addressProblems
        return node.floatingAddresses.map(\.ip).filter { ip in !problems.contains { $0.address == ip } }
    }

    var fingerprint: String {
        let snapshot = node.snapshot
        let members = snapshot.members.map {
            "\($0.session) \($0.state) \($0.incarnation) \(String(describing: $0.address))"
        }
        let floating = snapshot.floatingAddresses.map {
            "\($0.address.ip) \($0.state) \($0.priority) \(String(describing: $0.holder))"
        }
        return (members + floating + ["\(snapshot.signal)", "\(snapshot.isDraining)"]).joined(separator: "\n")
    }

    // MARK: - Actions

    /// Translates the node's actions into host actions, and applies the host's flaw to them.
    mutating func execute(_ actions: [Action], at now: Instant) -> [HostAction] {
        flawInjector.apply(to: actions.flatMap { execute($0, at: now) })
    }

    private mutating func execute(_ action: Action, at now: Instant) -> [HostAction] {
        switch action {
        case .send(let bytes, .address(let address)): return [.send(bytes, to: address)]
        case .advertise(let advertisement):
            return [.broadcast(Self.plainVRRPPrefix + advertisement.encoded(checksum: .none))]
        case .send(let bytes, .multicast), .send(let bytes, .broadcast): return [.broadcast(bytes)]
        case .claim(let address): return [.claim(address.ip)]
        case .release(let address): return [.release(address.ip)]
        case .relinquish(let address):
            return [.release(address.ip)] + execute(node.didRelinquish(address.ip), at: now)
        case .prepareTakeover(let address, _): return execute(node.didPrepareTakeover(address.ip, at: now), at: now)
        case .setLifelines(let peers):
            lifelines = peers
            return [.setLifelines(peers.map(\.address))]
        case .probeLiveness(let id):
            guard let peer = lifelines.first(where: { $0.node == id }) else {
                return execute(node.livenessProbeUnavailable(id, at: now), at: now)
            }
            return [.probeLiveness(peer.address)]
        case .probeTCP(.member(let peer)):
            pendingTCPProbes[peer.address] = peer
            return [.probeTCP(peer.address)]
        // No network of the simulation has a gateway.
        case .probeTCP(.gateway): return execute(node.tcpProbeCompleted(.gateway, nil, at: now), at: now)
        case .announce(let address): return [.announce(address.ip)]
        case .storePeers(let peers): return factory.store(peers)
        // No network of the simulation has a DHCP server.
        case .sendDHCP, .probeTCP(.conflictingHost): return []
        case .storeLease(let record): return [.store("lease", Array(record.text.utf8))]
        case .storeKeys(let ring):
            let (writes, actions) = keyStore.store(ring, of: &node, at: now)
            return writes + (actions.map { execute($0, at: now) } ?? [])
        case .storePairing(let record): return factory.store(record) + execute(node.pairingStored(record), at: now)
        case .archiveKeys: return [.store("keys", [])]
        case .fetch(let release, let sources, _): return fetch(release.edition.release, from: sources, at: now)
        case .serve where flawInjector.flaw == .neverSwitchesRelease: return []
        case .prefetch(let release, let sources, _): return prefetch(release.edition.release, from: sources, at: now)
        case .stopPrefetching:
            store.prefetching = nil
            return []
        case .serve(let release):
            store.scheduleActivation(release, after: randomDiskLatency(), at: now)
            return []
        case .applySharePlan(let plan):
            forwarder.plan = plan
            return execute(node.didApplySharePlan(plan, at: now), at: now)
        case .divertConnections(let peer, let replaysSYNs):
            if replaysSYNs { forwarder.replaySYNs(of: peer) }
            return []
        // TLS isn't simulated.
        case .addTicketKey: return []
        case .tickle(let connections, _, _):
            forwarder.tickled += connections
            return []
        case .sendFrom where flawInjector.flaw == .dropsSharedAddressPackets: return []
        case .sendFrom(_, let bytes, let destination):
            let host = HostID(ip: destination.ip)
            let address = node.snapshot.members.compactMap(\.address).first { HostID(ip: $0.ip) == host }
            return address.map { [.send(bytes, to: $0)] } ?? []
        // Garbage collection, drafts and requests for hosted sites aren't simulated.
        case .removeReleases, .serveDrafts, .serveHosts: return []
        // Apps aren't simulated.
        case .setUpstreams, .removeUpstreams, .recordTraffic, .recordPrograms, .recordConnectors, .receiveTelemetry:
            return []
        case .setSiteAccess(let access):
            store.isWithheld = access != .open
            return []
        case .storeSite(let bytes, let number):
            store.scheduleStateWrite(bytes, number: number, after: randomDiskLatency(), at: now)
            return []
        case .settings(let task): return settingsDaemon.enqueue(task, at: now)
        case .setFloatingAddresses: return execute(node.update(health: health, release: 1, at: now), at: now)
        case .showSignal(let signal):
            if flawInjector.flaw != .frozenLights || lights != "member" { lights = "\(signal)" }
            return [.trace("shows \(signal)")]
        case .log(let event):
            if case .memberChanged = event { updateClusterView() }
            guard case .draining = event, flawInjector.flaw != .losesDrainState else { return [.trace(event.text)] }
            return store.storeDrainState(isDraining: node.isDraining) + [.trace(event.text)]
        case .restartWithNewID: return takeNewIdentity(at: now)
        }
    }

    private mutating func updateClusterView() {
        clusterView = node.snapshot.members.filter { $0.state == .alive }.map(\.info.name).sorted()
    }

    private mutating func takeNewIdentity(at now: Instant) -> [HostAction] {
        wasDraining = node.isDraining
        node = factory.makeNode(replacing: node, active: store.active, using: &random, at: now)
        return [.trace("takes a new identity: \(node.session)")] + start(at: now)
    }
}
