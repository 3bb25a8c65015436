import Balancing
import NodeCore
import Publishing
import Wire

/// The index of a simulated host. It also determines the host's address.
struct HostID: Hashable, Comparable, Sendable, CustomStringConvertible {
    let index: Int

    init(_ index: Int) { self.index = index }

    /// The initial address: 10.0.0.1:7373 for the first host, and so on.
    var address: SocketAddress { address(afterChanges: 0) }

    /// The first host has 10.1.0.1 after one address change, 10.2.0.1 after two, and so on.
    func address(afterChanges addressChanges: Int) -> SocketAddress {
        SocketAddress(ip: .v4(Self.base + UInt32(addressChanges % 255) << 16 + UInt32(index)), port: Self.port)
    }

    /// Finds the host that has or had this address; nil if it is none of the first `count` hosts.
    init?(at address: SocketAddress, among count: Int) {
        guard case .v4(let number) = address.ip, address.port == Self.port else { return nil }
        guard number >= Self.base, Int((number - Self.base) & 0xFFFF) < count else { return nil }
        index = Int((number - Self.base) & 0xFFFF)
    }

    /// Finds the host that has or had this IP address; nil if it is below the hosts' range, or IPv6.
    init?(ip: IPAddress) {
        guard case .v4(let number) = ip, number >= Self.base else { return nil }
        index = Int((number - Self.base) & 0xFFFF)
    }

    private static let base: UInt32 = 0x0A00_0001
    private static let port: UInt16 = 7373

    var description: String { "host\(index)" }

    static func < (left: HostID, right: HostID) -> Bool { left.index < right.index }
}

/// A side effect that a host's logic asks the simulator to perform.
enum HostAction: Hashable, Sendable {
    case send([UInt8], to: SocketAddress)
    /// Send to every other host.
    case broadcast([UInt8])
    /// Put this address on the host, or renew its lease.
    case claim(IPAddress)
    /// Send a gratuitous ARP or an unsolicited neighbour advertisement, which updates the receivers' neighbour caches.
    case announce(IPAddress)
    case release(IPAddress)
    /// Keep a lifeline (an idle TCP connection that detects a process's death) to exactly these hosts.
    case setLifelines([SocketAddress])
    /// Send data over the lifeline to this host, to see whether its kernel acknowledges it.
    case probeLiveness(SocketAddress)
    /// Try to connect to this TCP port.
    case probeTCP(SocketAddress)
    /// Copy the file of this name from the first of these hosts that is reachable.
    case fetch(String, from: [SocketAddress])
    /// Write a file. It survives a restart that keeps the disk.
    case store(String, [UInt8])
    /// Add a line to the trace.
    case trace(String)

    /// Whether a datagram from a sender without the cluster key may cause this action: only replies and trace lines.
    var isSafeForUnsealedInput: Bool {
        switch self {
        case .send, .trace: true
        case .broadcast, .claim, .announce, .release, .setLifelines, .probeLiveness, .probeTCP, .fetch, .store: false
        }
    }
}

/// The inputs of a starting process.
struct HostBoot: Sendable {
    let id: HostID
    /// How often the process has started, including this time.
    let bootCount: Int
    let disk: [String: [UInt8]]
    let random: SeededGenerator
    let now: Instant
    /// Milliseconds since 1970.
    let wallClock: UInt64
}

/// The state machine of a host's process, driven by `SimulatedNetwork`. `NodeHost` adapts a real `Node` to it.
protocol SimulatedHost {
    mutating func start(at now: Instant) -> [HostAction]
    mutating func receive(_ bytes: [UInt8], from source: SocketAddress, at now: Instant) -> [HostAction]
    mutating func deadlineReached(at now: Instant) -> [HostAction]
    /// Starts a graceful stop. The process exits once `hasStopped` is true.
    mutating func stop(at now: Instant) -> [HostAction]
    /// The lifeline to this address was closed.
    mutating func lifelineBroke(_ address: SocketAddress, at now: Instant) -> [HostAction]
    /// Reconnecting the lifeline to this address was refused.
    mutating func lifelineRefused(_ address: SocketAddress, at now: Instant) -> [HostAction]
    /// The kernel at this address has acknowledged a liveness probe.
    mutating func livenessProbeSucceeded(_ address: SocketAddress, at now: Instant) -> [HostAction]
    /// A TCP probe of this address was answered, or has timed out.
    mutating func tcpProbeCompleted(_ address: SocketAddress, _ result: TCPProbeResult, at now: Instant) -> [HostAction]
    /// The file has arrived, or the connection broke.
    mutating func fetchCompleted(_ name: String, _ succeeded: Bool, at now: Instant) -> [HostAction]
    /// The host's own IP address has changed.
    mutating func addressChanged(at now: Instant) -> [HostAction]
    /// Applies an operator's command or a local failure.
    mutating func intervene(_ intervention: Intervention, at now: Instant) -> [HostAction]
    /// Called before each event, with the milliseconds since 1970.
    mutating func setWallClock(_ milliseconds: UInt64)
    /// Called after each event, before the host is observed.
    mutating func finishEvent(at now: Instant)
    var hasStopped: Bool { get }
    var nextDeadline: Instant? { get }
    /// Whether the host can serve. A partition with a healthy host must have a holder for each floating address.
    var isHealthy: Bool { get }
    /// The sorted names of the members that it considers alive, including itself.
    var clusterView: [String] { get }
    /// The name of the signal that its status LEDs show; empty for a host without any.
    var lights: String { get }
    /// The release that it serves.
    var site: SiteObservation { get }
    /// Its settings; nil for a host without any.
    var settings: SettingsObservation? { get }
    /// Its sites and tokens; nil for a host without records.
    var work: WorkObservation? { get }
    /// The plan by which its kernel forwards packets for the floating addresses; nil if it forwards none.
    var sharePlan: SharePlan? { get }
    /// The floating addresses about which its status reports no problem.
    var reportedAsServed: [IPAddress] { get }
    /// A digest of the state that a sender without the cluster key must not be able to change. Excludes counters.
    var fingerprint: String { get }
}

extension SimulatedHost {
    /// Handles one event and observes the result. It works in place, because a host is expensive to copy.
    mutating func handle(
        _ event: (inout Self, Instant) -> [HostAction], at now: Instant, wallClock: UInt64
    ) -> (actions: [HostAction], deadline: Instant?, observation: HostObservation) {
        setWallClock(wallClock)
        let actions = event(&self, now)
        finishEvent(at: now)
        let observation = HostObservation(
            isHealthy: isHealthy, clusterView: clusterView, lights: lights, site: site, settings: settings, work: work,
            sharePlan: sharePlan, reportedAsServed: reportedAsServed)
        return (actions, nextDeadline, observation)
    }

    var lights: String { "" }
    var site: SiteObservation { SiteObservation() }
    var settings: SettingsObservation? { nil }
    var work: WorkObservation? { nil }
    mutating func setWallClock(_ milliseconds: UInt64) {}
    mutating func finishEvent(at now: Instant) {}
    var sharePlan: SharePlan? { nil }
    var reportedAsServed: [IPAddress] { [] }
    mutating func fetchCompleted(_ name: String, _ succeeded: Bool, at now: Instant) -> [HostAction] { [] }
    var hasStopped: Bool { true }
    mutating func lifelineBroke(_ address: SocketAddress, at now: Instant) -> [HostAction] { [] }
    mutating func lifelineRefused(_ address: SocketAddress, at now: Instant) -> [HostAction] { [] }
    mutating func livenessProbeSucceeded(_ address: SocketAddress, at now: Instant) -> [HostAction] { [] }
    mutating func tcpProbeCompleted(_ address: SocketAddress, _ result: TCPProbeResult, at now: Instant) -> [HostAction]
    { [] }
    mutating func addressChanged(at now: Instant) -> [HostAction] { [] }
    mutating func intervene(_ intervention: Intervention, at now: Instant) -> [HostAction] { [] }
}
