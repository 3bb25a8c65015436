import ClusterState
import Membership
import NodeCore
import VRRP
import Wire

/// The default floating address, 10.0.0.250.
let sampleAddress = IPAddress.v4(0x0A00_00FA)

/// A network of hosts that run the complete `Node` state machine.
typealias NodeNetwork = SimulatedNetwork<NodeHost>

/// Returns a deterministic cluster key for this number.
func sampleKey(_ number: UInt64 = 42) -> ClusterKey {
    var random = SeededGenerator(seed: number)
    return ClusterKey(using: &random)
}

/// The checkers' time bounds for nodes with an advertisement interval of 20 ms.
enum NodeBounds {
    /// Until an address has one holder. A starting node listens for 0.5 s, and a hung one keeps its lease for 1 s.
    static let election = Duration.milliseconds(2500)
    /// Until a hung or dead host loses its address: the lease, plus a margin for the last renewal.
    static let addressRelease = Duration.milliseconds(1300)
    /// Until all hosts agree on the members and the release. Exceeds the maximum interval for contacting a dead peer.
    static let convergence = Duration.seconds(60)
    /// Until a host stops serving an old release: `rediscovery`, plus the longest fetch after failed attempts.
    static let siteCatchUp = Duration.seconds(15)
    /// Until separated hosts find each other where broadcasts work. Exceeds the maximum interval of discovery
    /// broadcasts.
    static let rediscovery = Duration.milliseconds(12_500)
    /// Until the neighbour caches point to the holder. It announces when a partition heals, and three more
    /// announcements may be lost.
    static let neighbourUpdate = Duration.seconds(6)
}

extension SimulatedNetwork where Host == NodeHost {
    /// Returns a cluster with one key, one floating address and the standard checkers. If `started`, it has run for
    /// three seconds.
    static func ofNodes(
        _ count: Int, seed: UInt64 = 7, interval: UInt16 = 2, lease: Duration = .seconds(1), started: Bool = true,
        keyStoreDelay: Duration = .zero, isKeyless: Bool = false, randomClockOffsets: Bool = false,
        drainTimeout: Duration? = nil,
        flaw: @escaping @Sendable (HostID) -> Flaw? = { _ in nil },
        firstFile: @escaping @Sendable (HostID) -> SettingValues = { _ in [:] },
        versions: @escaping @Sendable (HostBoot) -> ClosedRange<UInt8> = { _ in SWIM.Configuration.lan.versions }
    ) -> NodeNetwork {
        let floating = [FloatingAddress(ip: sampleAddress, virtualRouterID: 51)]
        var network = NodeNetwork(
            seed: seed, hosts: count, floatingAddresses: [sampleAddress], lease: lease,
            randomClockOffsets: randomClockOffsets
        ) { boot in
            let flaw = flaw(boot.id)
            let key = flaw == .wrongKey ? sampleKey(UInt64(boot.id.index)) : sampleKey()
            let cluster = ClusterSettings(
                sealingKeys: SealingKeys(key), floating: floating, interval: interval, isKeyless: isKeyless,
                keyStoreDelay: keyStoreDelay, drainTimeout: drainTimeout, versions: versions)
            return NodeHost(boot, cluster, firstFile: firstFile(boot.id), flaw: flaw)
        }
        network.checkers = [
            OneActivePerPartition(bound: NodeBounds.election), NoAddressLeftBehind(bound: NodeBounds.addressRelease),
            OneClusterAfterHeal(bound: NodeBounds.convergence), NothingChangesWithoutTheKey(),
            LightsTellTheTruth(bound: NodeBounds.election), OneReleaseAfterHeal(bound: NodeBounds.convergence),
            NoOldRelease(bound: NodeBounds.siteCatchUp), NoHalfRelease(),
            StatusTellsTheTruth(bound: NodeBounds.election),
            ConnectionsFindTheirOwner(newBound: NodeBounds.election, establishedBound: NodeBounds.rediscovery),
            SameSettingsAfterHeal(bound: NodeBounds.convergence), NoAcknowledgedChangeIsLost(), NoOldValueComesBack(),
            PrivatePagesFailClosed(),
        ]
        if started {
            network.startAll()
            network.run(for: .seconds(3))
        }
        return network
    }

    func snapshot(of id: HostID) -> NodeSnapshot? { programs[id.index]?.snapshot }

    /// The running hosts that are Active for the first floating address.
    var activeHosts: [HostID] {
        hosts.filter { processState(of: $0) == .running && snapshot(of: $0)?.floatingAddresses.first?.state == .active }
    }

    /// The states of `other` in the member list of `id`: one for each node ID that has had this host's name.
    func state(of other: HostID, seenBy id: HostID) -> [Member.State] {
        snapshot(of: id)?.members.filter { $0.info.name == other.description }.map(\.state) ?? []
    }

    /// How often hosts dropped datagrams for this reason.
    func drops(_ reason: DropReason) -> UInt64 {
        hosts.reduce(0) { $0 + (snapshot(of: $1)?.drops[reason] ?? 0) }
    }

    /// Runs until there is one holder and all hosts see each other, but at most for `bound`. Then runs for `extraTime`.
    mutating func runUntilSettled(
        within bound: Duration = NodeBounds.convergence, for extraTime: Duration = .seconds(5)
    ) {
        let end = now.advanced(by: bound)
        while now < end, activeHosts.count != 1 || hosts.contains(where: { clusterView(of: $0).count != hosts.count }) {
            run(for: .milliseconds(500))
        }
        run(for: extraTime)
    }
}
