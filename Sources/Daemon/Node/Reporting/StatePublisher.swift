internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import VRRP
internal import WebServer
internal import Wire

/// Publishes the node's state to the other threads.
final class StatePublisher {
    private let driver: NodeDriver
    private let gossip: GossipSocket
    private let addresses: LocalAddresses
    private let standardMode: StandardModeVRRP
    private let gossipTransport: GossipTransport
    private let lifelines: Lifelines
    private let daemonState: DaemonState
    private var leaseChanges = LeaseChangeDetector()
    private let observers: [any NodeObserver]
    private(set) var publishedAt = Instant.zero
    private var publishedMembershipRevision: UInt32 = 0
    /// The key from which the salt for visitor hashes was derived.
    private var visitorSaltKey: ClusterKey?
    /// The events since the last publication. The event log describes them with the help of the new state.
    private var events: [Event] = []

    init(
        _ setup: NodeSetup, driver: NodeDriver, gossip: GossipSocket, addresses: LocalAddresses,
        standardMode: StandardModeVRRP, gossipTransport: GossipTransport, lifelines: Lifelines
    ) {
        (self.driver, self.gossip, self.addresses) = (driver, gossip, addresses)
        (self.standardMode, self.gossipTransport, self.lifelines) = (standardMode, gossipTransport, lifelines)
        (daemonState, observers) = (setup.daemonState, setup.jobs.observers)
    }

    /// Whether a member has changed since the last publication. A peer's drain, for example, causes no action here.
    var areMembersStale: Bool { driver.withNode { $0.membershipRevision } != publishedMembershipRevision }

    /// Passes an event to the event log with the next publication.
    func enqueue(_ event: Event) { events.append(event) }

    func publish(at now: Instant) {
        publishedAt = now
        publishedMembershipRevision = driver.withNode { $0.membershipRevision }
        let snapshot = driver.withNode { $0.snapshot }
        let droppedDatagrams = (gossipTransport.duplicateCount, gossip.loopedBackCount, gossip.kernelDropCount)
        let lifelines = lifelines.stats
        updateMemberAddresses(of: snapshot, at: now)
        let floating = driver.floatingAddresses.map {
            LocalFloatingAddress(
                $0.ip, interface: addresses.baseInterface(of: $0.ip)?.index, isHeld: addresses.held[$0.ip] != nil)
        }
        for observer in observers { observer.nodeWillPublish(snapshot, addresses: floating) }
        let key = driver.node.keyRing.newest.key
        if key != visitorSaltKey {
            visitorSaltKey = key
            daemonState.visits.salt = key.visitorSalt
        }
        let advertisementDrops = standardMode.drops
        daemonState.update {
            $0.node = snapshot
            $0.advertisementDrops = advertisementDrops
            $0.droppedDatagrams = droppedDatagrams
            $0.lifelines = lifelines
            $0.nodeUpdatedAt = now
        }
        daemonState.worker.publish(snapshot.workerStatus)
        daemonState.releasedAddresses.publish(
            Set(snapshot.floatingAddresses.lazy.filter { $0.state != .active }.map(\.address.ip)))
        daemonState.telemetry.nodeDidPublish()
        for event in events { daemonState.events.submit(.node(event), at: now) }
        events.removeAll(keepingCapacity: true)
        if let text = leaseChanges.update(snapshot) { daemonState.events.record(.takeover, text, level: .warning) }
    }

    /// Passes on the members' addresses. The lifeline listener reserves slots for them, and the gossip socket gives
    /// them priority.
    private func updateMemberAddresses(of snapshot: NodeSnapshot, at now: Instant) {
        lifelines.update(members: Set(snapshot.members.compactMap(\.address?.ip)), tag: driver.withNode { $0.leaseTag })
        gossip.update(members: driver.withNode { $0.peerAddresses }, at: now)
    }
}
