import Balancing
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
    private(set) var spoiler: Spoiler
    private(set) var health = Health.healthy
    /// What was on the disk of its service when it started, beside the shared records.
    private var wasDraining: Bool
    private var isDeaf = false
    private var lifelines: [LifelinePeer] = []
    /// Whom it has knocked at.
    private var doors: [SocketAddress: LifelinePeer] = [:]
    var store: NodeSite
    /// Nil unless the cluster has a drain timeout.
    var drain: DrainReporter?
    /// The keys that are on the disk without the node's knowing, and when it is told.
    private var keptKeys: (ring: KeyRing, tellAt: Instant)?
    /// Taken from the node whenever it tells of a member.
    private(set) var clusterView: [String] = []
    private(set) var lights = ""
    private(set) var sharePlan: SharePlan?

    init(_ boot: HostBoot, _ cluster: ClusterSettings, flaw: Flaw? = nil) {
        random = boot.random
        spoiler = Spoiler(flaw)
        store = NodeSite(boot)
        wasDraining = boot.disk["draining"] == [1]
        drain = cluster.drainTimeout.map { DrainReporter(timeout: $0, at: boot.now) }
        let session = NodeFactory.session(for: boot, using: &random)
        factory = NodeFactory(boot, cluster, using: &random)
        node = factory.makeNode(session, from: boot, active: store.active, using: &random)
    }

    // MARK: - What happens to it

    mutating func start(at now: Instant) -> [HostAction] {
        factory.storeIdentity(node.session) + carryOut(node.restoreDraining(wasDraining, at: now), at: now)
            + carryOut(node.update(health: health, release: 1, at: now), at: now) + offerSite(at: now)
            + carryOut(node.setShareCapability(shareCapability, at: now), at: now)
    }

    /// Its address leads to the host wherever it moves.
    private var shareCapability: ShareCapability {
        var capability = ShareCapability(address: ShareAddress(ipv4: factory.id.address.ip, ipv6: nil), weight: 1)
        capability.isBusy = drain != nil && node.isBusy
        return capability
    }

    private mutating func reportCounts(at now: Instant) -> [HostAction] {
        guard drain != nil else { return [] }
        let capability = shareCapability
        return carryOut(drain?.report(to: &node, sharing: capability, at: now) ?? [], at: now)
    }

    mutating func receive(_ bytes: [UInt8], from source: SocketAddress, at now: Instant) -> [HostAction] {
        if spoiler.flaw == .deafenedByJunk {
            if bytes.count == 1 { isDeaf = true }
            if isDeaf { return [] }
        }
        let obeyed = spoiler.flaw == .obeysStrangers && bytes.count == 1 ? setDraining(true, at: now) : []
        return obeyed + carryOut(node.receive(bytes, from: source, at: now), at: now) + reportCounts(at: now)
    }

    mutating func deadlineReached(at now: Instant) -> [HostAction] {
        var done: [HostAction] = []
        if let kept = keptKeys, kept.tellAt <= now {
            keptKeys = nil
            done = carryOut(node.keysStored(kept.ring, at: now), at: now)
        }
        while let (written, tell) = store.advance(at: now) {
            let isKept = spoiler.flaw != .forgetsReleases
            done += (isKept ? written : []) + carryOut(node.updateSite(at: now, tell), at: now)
        }
        return done + carryOut(node.deadlineReached(at: now), at: now) + reportCounts(at: now)
    }

    mutating func lifelineBroke(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return carryOut(node.lifelineClosed(peer.node, at: now), at: now)
    }

    mutating func lifelineRefused(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return carryOut(node.lifelineRefused(peer.node, at: now), at: now)
    }

    mutating func gaveSignOfLife(_ address: SocketAddress, at now: Instant) -> [HostAction] {
        guard let peer = lifelines.first(where: { $0.address == address }) else { return [] }
        return carryOut(node.livenessProbeSucceeded(peer.node, at: now), at: now)
    }

    mutating func knocked(_ address: SocketAddress, _ answer: TCPProbeResult, at now: Instant) -> [HostAction] {
        guard let peer = doors.removeValue(forKey: address) else { return [] }
        return carryOut(node.tcpProbeCompleted(.member(peer), answer, at: now), at: now)
    }

    mutating func moved(at now: Instant) -> [HostAction] { carryOut(node.addressesChanged(at: now), at: now) }

    var hasStopped: Bool { node.isStopped }

    mutating func stop(at now: Instant) -> [HostAction] {
        carryOut(drain?.stop(&node, at: now) ?? node.stop(at: now), at: now)
    }

    /// The shell finds that the node can, or cannot, serve.
    mutating func setHealth(_ health: Health, at now: Instant) -> [HostAction] {
        self.health = health
        return carryOut(node.update(health: health, release: 1, at: now), at: now)
    }

    mutating func setDraining(_ draining: Bool, at now: Instant) -> [HostAction] {
        carryOut(node.setDraining(draining, at: now), at: now)
    }

    /// Does that to another host, as far as this one knows it.
    mutating func setDraining(_ draining: Bool, of other: HostID, at now: Instant) -> [HostAction] {
        // One with a new card has taken the place of the one before.
        let members = node.snapshot.members.filter { $0.info.name == other.description }
        guard let member = members.first(where: \.state.isPresent) ?? members.last else { return [] }
        return carryOut(node.setDraining(draining, of: member.id, at: now).actions, at: now)
    }

    /// `bramble forget`, of a node that is gone.
    mutating func forget(_ node: NodeID, at now: Instant) -> [HostAction] {
        carryOut(self.node.forget(node, at: now) ?? [], at: now)
    }

    mutating func rotate(to sealingKeys: SealingKeys, at now: Instant) -> [HostAction] {
        carryOut(node.rotate(to: sealingKeys, at: now), at: now)
    }

    /// What a person does about pairing; the refusal is a line in the trace.
    mutating func pair(
        at now: Instant, _ change: (inout Node) throws(PairingError) -> [Action]
    ) -> [HostAction] {
        do throws(PairingError) {
            return carryOut(try change(&node), at: now)
        } catch {
            return [.note("refused: \(error)")]
        }
    }

    /// What a person does about keys; the refusal is a line in the trace.
    mutating func changeKeys(
        at now: Instant, _ change: (inout Node) throws(KeyRotationError) -> [Action]
    ) -> [HostAction] {
        do throws(KeyRotationError) {
            return carryOut(try change(&node), at: now)
        } catch {
            return [.note("refused: \(error)")]
        }
    }

    // MARK: - What is seen of it

    var snapshot: NodeSnapshot { node.snapshot }

    var nextDeadline: Instant? {
        [node.nextDeadline, keptKeys?.tellAt, store.nextDeadline, drain?.nextDeadline].compactMap { $0 }.min()
    }

    var isHealthy: Bool { health.isServing && !node.isDraining && !node.site.isBehind && drain?.stopDeadline == nil }

    var fingerprint: String {
        let now = node.snapshot
        let members = now.members.map {
            "\($0.session) \($0.state) \($0.incarnation) \(String(describing: $0.address))"
        }
        let floating = now.floatingAddresses.map {
            "\($0.address.ip) \($0.state) \($0.priority) \(String(describing: $0.holder))"
        }
        return (members + floating + ["\(now.signal)", "\(now.isDraining)"]).joined(separator: "\n")
    }

    // MARK: - What it wants

    mutating func carryOut(_ actions: [Action], at now: Instant) -> [HostAction] {
        spoiler.spoil(actions.flatMap { carryOut($0, at: now) })
    }

    private mutating func carryOut(_ action: Action, at now: Instant) -> [HostAction] {
        switch action {
        case .send(let bytes, .address(let address)): return [.send(bytes, to: address)]
        case .advertise: return []  // the simulated nodes are in sealed mode
        case .send(let bytes, .multicast), .send(let bytes, .broadcast): return [.broadcast(bytes)]
        case .claim(let address): return [.claim(address.ip)]
        case .release(let address): return [.release(address.ip)]
        case .relinquish(let address):
            return [.release(address.ip)] + carryOut(node.didRelinquish(address.ip), at: now)
        case .prepareTakeover(let address, _): return carryOut(node.didPrepareTakeover(address.ip, at: now), at: now)
        case .setLifelines(let peers):
            lifelines = peers
            return [.lifelines(peers.map(\.address))]
        case .probeLiveness(let id):
            guard let peer = lifelines.first(where: { $0.node == id }) else {
                return carryOut(node.livenessProbeUnavailable(id, at: now), at: now)
            }
            return [.askForSignOfLife(peer.address)]
        case .probeTCP(.member(let peer)):
            doors[peer.address] = peer
            return [.knock(peer.address)]
        // No network of the simulation has a gateway.
        case .probeTCP(.gateway): return carryOut(node.tcpProbeCompleted(.gateway, nil, at: now), at: now)
        case .announce(let address): return [.announce(address.ip)]
        case .storePeers(let peers): return factory.store(peers)
        // No network of the simulation has a DHCP server.
        case .sendDHCP: return []
        case .storeLease(let record): return [.store("lease", Array(record.text.utf8))]
        case .storeKeys(let ring): return keep(ring, at: now)
        case .storePairing(let record): return factory.store(record) + carryOut(node.pairingStored(record), at: now)
        case .archiveKeys: return [.store("keys", [])]
        case .fetch(let release, let sources, _): return fetch(release.edition.release, from: sources, at: now)
        case .serve where spoiler.flaw == .clingsToItsRelease: return []
        case .prefetch(let release, let sources, _): return collect(release.edition.release, from: sources, at: now)
        case .stopPrefetching:
            store.collecting = nil
            return []
        case .serve(let release):
            store.serve(release, in: diskTime, at: now)
            return []
        case .applySharePlan(let plan):
            sharePlan = plan
            return carryOut(node.didApplySharePlan(plan, at: now), at: now)
        case .sendFrom where spoiler.flaw == .isCutOffFromSharing: return []
        case .sendFrom(_, let bytes, let destination):
            let host = HostID(knownAt: destination.ip)
            let address = node.snapshot.members.compactMap(\.address).first { HostID(knownAt: $0.ip) == host }
            return address.map { [.send(bytes, to: $0)] } ?? []
        // Disks are large in a simulation.
        case .removeReleases, .serveDrafts, .serveHosts: return []
        // Nobody has apps there.
        case .setUpstreams, .removeUpstreams, .recordTraffic, .recordPrograms: return []
        case .setSiteAccess(let access):
            store.isWithheld = access != .open
            return []
        case .storeSite(let bytes, let number):
            store.keep(bytes, number: number, in: diskTime, at: now)
            return []
        case .setFloatingAddresses: return carryOut(node.update(health: health, release: 1, at: now), at: now)
        case .showSignal(let signal):
            if spoiler.flaw != .frozenLights || lights != "member" { lights = "\(signal)" }
            return [.note("shows \(signal)")]
        case .log(let event):
            if case .memberChanged = event { lookAround() }
            guard case .draining = event, spoiler.flaw != .forgetsItsService else { return [.note(event.text)] }
            return store.keep(isDraining: node.isDraining) + [.note(event.text)]
        case .restartWithNewID: return takeNewIdentity(at: now)
        }
    }

    private mutating func lookAround() {
        clusterView = node.snapshot.members.filter { $0.state == .alive }.map(\.info.name).sorted()
    }

    private mutating func keep(_ ring: KeyRing, at now: Instant) -> [HostAction] {
        // Says that it has the keys, and forgets them when the power fails.
        let written = spoiler.flaw == .forgetsKeys ? [] : [HostAction.store("keys", Array(ring.text.utf8))]
        if spoiler.flaw == .sealsTooSoon, ring.entries.count > 1, let newest = KeyRing([ring.newest], dropGeneration: 0)
        {
            return written + carryOut(node.setKeyRing(newest, at: now), at: now)
        }
        guard factory.cluster.keyDelay > .zero else {
            return written + carryOut(node.keysStored(ring, at: now), at: now)
        }
        keptKeys = (ring, now.advanced(by: factory.cluster.keyDelay))
        return written
    }

    private mutating func takeNewIdentity(at now: Instant) -> [HostAction] {
        wasDraining = node.isDraining
        node = factory.makeNode(replacing: node, active: store.active, using: &random, at: now)
        return [.note("takes a new identity: \(node.session)")] + start(at: now)
    }
}
