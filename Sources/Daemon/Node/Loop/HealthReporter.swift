internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Tells the node whether it can serve, and which floating addresses it can hold.
final class HealthReporter {
    private let driver: NodeDriver
    private let network: NetworkState
    private let addresses: LocalAddresses
    private let standardMode: StandardModeVRRP
    private let conflicts: ConflictMonitor
    private let daemonState: DaemonState
    var lastSelfCheck = SelfCheckResult(reasons: [.starting], release: 0, provesLiveness: false)

    init(
        driver: NodeDriver, network: NetworkState, addresses: LocalAddresses, standardMode: StandardModeVRRP,
        conflicts: ConflictMonitor, daemonState: DaemonState
    ) {
        (self.driver, self.network, self.daemonState) = (driver, network, daemonState)
        (self.addresses, self.standardMode, self.conflicts) = (addresses, standardMode, conflicts)
    }

    /// Tells the node its health, from the last self-check, the web server's port and the state of the network.
    func update(at now: Instant) {
        guard network.isInitialized else { return }
        let portReasons = daemonState.snapshot.wrongPortReason(at: now).map { [$0] } ?? []
        let actions = driver.node.update(
            health: Health(
                lastSelfCheck.reasons + portReasons + network.selector.nodeFaults(network.interfaces),
                needsAttention: lastSelfCheck.needsAttention,
                isLastResort: lastSelfCheck.hasLostData || omitsFloatingAddress, cannotWrite: lastSelfCheck.cannotWrite),
            faults: addressProblems(),
            release: lastSelfCheck.release, at: now)
        driver.perform(actions)
    }

    /// Whether `[http] addresses` leaves out a floating address, so that visitors would get nothing from this node.
    ///
    /// Another program may listen there on purpose. So the node may still hold it, and explicit priorities still count.
    private var omitsFloatingAddress: Bool {
        let configuration = driver.configuration
        return configuration.floating.mode == .sealed && !configuration.floating.preempt
            && driver.floatingAddresses.contains { !configuration.http.listens(at: $0.ip) }
    }

    /// Returns why this node can't hold each address. Problems are per address, so that one bad address doesn't affect
    /// the others.
    private func addressProblems() -> [IPAddress: Health.Reason] {
        var problems: [IPAddress: Health.Reason] = [:]
        for address in driver.floatingAddresses {
            problems[address.ip] =
                addressProblem(of: address.ip) ?? network.virtualMACs.unavailableReason(of: address.ip)
        }
        return problems
    }

    private func addressProblem(of ip: IPAddress) -> Health.Reason? {
        if let owner = network.interfaces.first(where: { $0.hasOwnAddress(ip) }) {
            return .cannotClaim(Self.ownAddressMessage(ip, on: owner))
        }
        if let problem = network.selector.floatingAddressFault(network.interfaces) { return problem }
        guard let interface = addresses.baseInterface(of: ip) else {
            return .cannotClaim(network.outsideNetworkMessage(ip))
        }
        if interface.isNetworkOrBroadcast(ip) { return .cannotClaim(Self.reservedAddressMessage(ip, on: interface)) }
        guard interface.isRunning else { return .linkDown("\(interface.name), the interface for \(ip), has no link") }
        if let problem = addresses.claimProblem(of: ip) { return .cannotClaim(problem) }
        if let problem = standardMode.advertisingProblem(of: ip, on: interface) { return problem }
        return conflicts.isProbing(for: ip) ? .starting : nil
    }

    private static func ownAddressMessage(_ ip: IPAddress, on interface: Interface) -> String {
        "\(ip) is this node's own address on \(interface.name), so it can't move to another node. The site is still served "
            + "there. In [floating] addresses, set an address that no device has"
    }

    private static func reservedAddressMessage(_ ip: IPAddress, on interface: Interface) -> String {
        "\(ip) is the network address or the broadcast address on \(interface.name), which no device can have. Set another "
            + "one in [floating] addresses"
    }
}
