import ClusterState
import Membership
import NodeCore
import Publishing
import Releases
import Wire

/// The settings that all nodes of a simulated cluster share.
struct ClusterSettings: Sendable {
    var sealingKeys: SealingKeys
    var floating: [FloatingAddress]
    /// Every node's VRRP priority.
    var priority: UInt8 = 100
    /// Centiseconds between advertisements.
    var interval: UInt16 = 2
    /// Whether no cluster key is configured, so that the nodes agree on one by pairing.
    var isKeyless = false
    /// The delay between writing keys to the disk and telling the node so.
    var keyStoreDelay = Duration.zero
    /// `[http] drain_timeout`. Nil for hosts without clients, which report no counts and stop without a drain.
    var drainTimeout: Duration?
    /// Returns the membership protocol versions that a starting process supports.
    var versions: @Sendable (HostBoot) -> ClosedRange<UInt8> = { _ in SWIM.Configuration.lan.versions }
}

/// Creates a host's `Node`, and keeps what that takes on the host's disk: identity, boot counter, peers and pairing.
struct NodeFactory: Sendable {
    let id: HostID
    let cluster: ClusterSettings
    private let versions: ClosedRange<UInt8>
    private var peers: [KnownPeer]
    /// The stored pairing state; nil if the key is configured.
    private var storedPairing: StoredPairing?

    init(_ boot: HostBoot, _ cluster: ClusterSettings, using random: inout SeededGenerator) {
        (id, self.cluster, versions) = (boot.id, cluster, cluster.versions(boot))
        peers = boot.text("peers").split(separator: "\n").compactMap { KnownPeer(line: $0) }
        if cluster.isKeyless {
            storedPairing = StoredPairing(boot.disk["pairing"] ?? []) ?? StoredPairing(using: &random)
        }
    }

    /// Returns the session of a starting process: the stored ID or a new one, and the next boot counter.
    static func session(for boot: HostBoot, using random: inout SeededGenerator) -> Session {
        Session(
            node: NodeID(boot.text("identity")) ?? NodeID(using: &random),
            bootCounter: (UInt64(boot.text("boots")) ?? 0) + 1, salt: random.next())
    }

    /// Creates the node of a starting process from its disk.
    func makeNode(
        _ session: Session, from boot: HostBoot, settings: SettingsStore, store: SiteStore,
        using random: inout SeededGenerator
    )
        -> Node
    {
        var (site, loss) = (boot.disk["site"], boot.text("loss").isEmpty ? nil : RecordLoss(text: boot.text("loss")))
        // As in the daemon's `StartupRecords`.
        if site.map(SiteReplication.isIntact) == false {
            site = store.active == SiteStore.packaged || store.isDamaged ? nil : []
            loss = loss ?? RecordLoss(history: store.history, peers: peers.map(\.id))
        }
        return makeNode(
            session, keys: KeyRing(text: boot.text("keys")), site: site, loss: loss, active: store.active,
            settings: settings, using: &random,
            at: boot.now)
    }

    /// Creates a node with a new ID, which inherits the settings, keys, site state and drain progress of `previous`.
    mutating func makeNode(
        replacing previous: Node, active: ReleaseID, using random: inout SeededGenerator, at now: Instant
    ) -> Node {
        let session = Session(
            node: NodeID(using: &random), bootCounter: previous.session.bootCounter, salt: random.next())
        storedPairing?.renewSecret(using: &random)
        var node = makeNode(
            session, keys: previous.keyRing.isRotated ? previous.keyRing : nil, site: previous.storedSiteState,
            loss: previous.site.loss, active: active, live: previous.liveSettings, using: &random, at: now)
        node.inheritReports(from: previous)
        return node
    }

    private func makeNode(
        _ session: Session, keys: KeyRing?, site: [UInt8]?, loss: RecordLoss?, active: ReleaseID,
        live: LiveSettings? = nil,
        settings: SettingsStore = SettingsStore(),
        using random: inout SeededGenerator, at now: Instant
    ) -> Node {
        let sealingKeys = storedPairing.map { SealingKeys($0.record.key) } ?? cluster.sealingKeys
        var configuration = Node.Configuration(
            name: id.description, httpPort: 80, sealingKeys: sealingKeys, floatingAddresses: cluster.floating,
            priority: cluster.priority, interval: cluster.interval)
        if let live { configuration.live = live }
        (configuration.settings, configuration.recordLoss) = (settings, loss)
        configuration.membership.versions = versions
        (configuration.storedSiteState, configuration.activeRelease) = (site, active)
        configuration.keyRing = keys?.applying(file: storedPairing == nil ? sealingKeys : nil).ring
        configuration.pairing = storedPairing?.setup(nonces: SeededGenerator(seed: random.next()))
        return Node(
            configuration, session: session,
            linkSecret: (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &random) },
            known: peers, random: SeededGenerator(seed: random.next()), at: now)
    }

    // MARK: - Disk writes

    func storeIdentity(_ session: Session) -> [HostAction] {
        [
            HostAction.store("identity", Array(session.node.description.utf8)),
            HostAction.store("boots", Array("\(session.bootCounter)".utf8)),
        ] + storePairing()
    }

    mutating func store(_ peers: [KnownPeer]) -> [HostAction] {
        self.peers = peers
        return [.store("peers", Array(peers.map(\.line).joined(separator: "\n").utf8))]
    }

    mutating func store(_ record: PairingRecord) -> [HostAction] {
        storedPairing?.record = record
        return storePairing()
    }

    private func storePairing() -> [HostAction] { storedPairing.map { [HostAction.store("pairing", $0.bytes)] } ?? [] }
}

extension HostBoot {
    func text(_ name: String) -> String { String(decoding: disk[name] ?? [], as: UTF8.self) }
}
