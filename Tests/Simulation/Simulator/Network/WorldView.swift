import Balancing
import Publishing
import Wire

/// The state of a host's process.
enum ProcessState: Hashable, Sendable {
    case running
    /// Suspended as by SIGSTOP: the kernel still answers, but no lease is renewed.
    case hung
    /// No process. The kernel runs on.
    case dead
    /// No power: no process and no addresses.
    case off
}

/// A connected component of the network: running hosts that reach each other, directly or through others.
struct Component: Hashable, Sendable {
    /// Running hosts.
    let members: [HostID]
    /// Reachable hosts whose process is hung or dead. Their kernels still answer for the addresses that they hold.
    let stoppedHosts: [HostID]
    /// Whether the members form a full mesh, with no link in either direction to a running host outside. With partial
    /// or one-way connectivity no protocol can agree on a leader, so most invariants don't apply.
    let isCleanPartition: Bool
}

/// A delivered datagram from a sender without the cluster key, and its effect.
struct Forgery: Hashable, Sendable {
    let to: HostID
    let at: Instant
    /// Whether it changed the host's state, or caused any action other than a reply.
    let changedState: Bool
}

/// The part of a host's state that checkers can see. See `SimulatedHost` for the fields.
struct HostObservation: Hashable, Sendable {
    var isHealthy = false
    var clusterView: [String] = []
    var lights = ""
    var site = SiteObservation()
    var settings: SettingsObservation?
    var work: WorkObservation?
    var sharePlan: SharePlan?
    var reportedAsServed: [IPAddress] = []
}

/// The release that a host serves.
struct SiteObservation: Hashable, Sendable {
    /// The release and its sequence number; nil until something is published.
    var edition: Edition?
    /// Whether it answers requests. A host that knows of a later release doesn't.
    var isServing = false
    /// The release's file on the simulated disk; empty for the packaged page.
    var fileName = ""
    var hasLostRecords = false
}

/// A read-only view of all hosts and the network, for checkers.
protocol WorldView {
    var hosts: [HostID] { get }
    var floatingAddresses: [IPAddress] { get }
    var components: [Component] { get }
    var forgeries: [Forgery] { get }
    func processState(of host: HostID) -> ProcessState
    func isHealthy(_ host: HostID) -> Bool
    func holds(_ host: HostID, _ address: IPAddress) -> Bool
    /// The entry for `address` in the host's neighbour cache; nil if it has received no announcement.
    func neighbour(of host: HostID, for address: IPAddress) -> HostID?
    func clusterView(of host: HostID) -> [String]
    func lights(of host: HostID) -> String
    func site(of host: HostID) -> SiteObservation
    func settings(of host: HostID) -> SettingsObservation?
    func sharePlan(of host: HostID) -> SharePlan?
    func reportedAsServed(by host: HostID) -> [IPAddress]
    /// How often the host's process has started.
    func bootCount(of host: HostID) -> Int
    func work(of host: HostID) -> WorkObservation?
    func wallClock(of host: HostID) -> WallClock
    func file(_ name: String, on host: HostID) -> [UInt8]?
    /// Changes when the host's disk is wiped, replaced or corrupted.
    func diskGeneration(of host: HostID) -> Int
}

extension WorldView {
    func hasFile(_ name: String, on host: HostID) -> Bool { file(name, on: host) != nil }
    func card(of host: HostID) -> Card { Card(host: host, generation: diskGeneration(of: host)) }

    /// The hosts in this component that have `address`, whether or not their process runs.
    func holders(of address: IPAddress, in component: Component) -> [HostID] {
        (component.members + component.stoppedHosts).filter { holds($0, address) }.sorted()
    }
}
