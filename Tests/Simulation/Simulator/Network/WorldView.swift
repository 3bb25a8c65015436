import Balancing
import Publishing
import Wire

/// What has become of a host's process.
enum ProcessState: Hashable, Sendable {
    case running
    /// Stopped as by SIGSTOP: the kernel still answers, nothing is renewed.
    case hung
    /// No process. The kernel runs on.
    case dead
    /// No power: no process and no addresses.
    case off
}

/// Hosts whose processes can talk to each other, directly or through others.
struct Component: Hashable, Sendable {
    /// Running hosts.
    let members: [HostID]
    /// Hosts with power that do not run, and can be reached by one of the members: what they hold, they answer for.
    let stoppedHosts: [HostID]
    /// Whether all members hear each other, and neither hear nor are heard by any running host outside. In a
    /// partition that is not clear no protocol can tell who is right, and nothing is promised.
    let isCleanPartition: Bool
}

/// A datagram that was made without the key, and what came of it.
struct Forgery: Hashable, Sendable {
    let to: HostID
    let at: Instant
    /// Whether the host's state is another than before, or it wanted more done than to send an answer.
    let changedState: Bool
}

/// What an observer sees of a host's logic.
struct HostObservation: Hashable, Sendable {
    var isHealthy = false
    var clusterView: [String] = []
    var lights = ""
    var site = SiteObservation()
    /// By which its kernel leads packets to the floating addresses, whatever has become of its process since.
    var sharePlan: SharePlan?
}

/// What visitors get from a host.
struct SiteObservation: Hashable, Sendable {
    /// The release, with its number; nil while nobody has published.
    var edition: Edition?
    /// Whether it answers with that; one that knows of a later release answers with nothing.
    var isServing = false
    /// The name under which the release is on the disk.
    var fileName = ""
}

/// The world as an observer sees it who stands outside of all hosts.
protocol WorldView {
    var hosts: [HostID] { get }
    var floatingAddresses: [IPAddress] { get }
    var components: [Component] { get }
    var forgeries: [Forgery] { get }
    func processState(of host: HostID) -> ProcessState
    func isHealthy(_ host: HostID) -> Bool
    func holds(_ host: HostID, _ address: IPAddress) -> Bool
    /// Where `host` sends what is for `address`; nil if it has heard no announcement.
    func neighbour(of host: HostID, for address: IPAddress) -> HostID?
    func clusterView(of host: HostID) -> [String]
    func lights(of host: HostID) -> String
    func site(of host: HostID) -> SiteObservation
    func sharePlan(of host: HostID) -> SharePlan?
    /// Which run of its process this is.
    func bootCount(of host: HostID) -> Int
    /// Whether something of this name is on the disk.
    func hasFile(_ name: String, on host: HostID) -> Bool
    /// A number that changes when the host gets another disk.
    func diskGeneration(of host: HostID) -> Int
}

extension WorldView {
    /// The hosts that answer for `address` in this part of the network.
    func holders(of address: IPAddress, in component: Component) -> [HostID] {
        (component.members + component.stoppedHosts).filter { holds($0, address) }.sorted()
    }
}
