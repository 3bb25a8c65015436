internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// The node thread's copy of the machine's network interfaces, as listed by `InterfaceManager`.
final class NetworkState {
    private let driver: NodeDriver
    private let interfaceManager: InterfaceManager
    private let daemonState: DaemonState
    private let logger: Logger
    private(set) var interfaces: [Interface] = []
    /// The state of the macvlan interfaces that carry virtual MAC addresses.
    /// After a change of the settings, the old interfaces stay in use until the next listing.
    private(set) var virtualMACs = VirtualMACInterfaces.State()
    /// The virtual MAC address that each floating address should have, as `VirtualMACMonitor` decides.
    var wantedMACs: [IPAddress: MACAddress] = [:] {
        didSet { if wantedMACs != oldValue { refresh() } }
    }
    /// The leased address, while the link drops the frames of its MAC address. Its macvlan then only sends probes.
    var filteredAddress: IPAddress? {
        didSet { if filteredAddress != oldValue { refresh() } }
    }
    /// Whether the first listing has finished or failed. Until then, an empty list means nothing.
    private(set) var isInitialized = false
    /// Whether the last listing succeeded.
    private var lastListingSucceeded = true
    /// When to list the interfaces again, after a failure to list them or to create a virtual one.
    private(set) var retryAt: Instant?
    /// The local addresses used for gossip; nil before the first listing.
    private var gossipAddresses: Set<IPAddress>?
    /// The interface warnings that were last reported.
    private var warnings: [String] = []

    init(_ setup: NodeSetup, driver: NodeDriver, interfaceManager: InterfaceManager) {
        (self.driver, self.interfaceManager) = (driver, interfaceManager)
        (daemonState, logger) = (setup.daemonState, setup.logger)
    }

    var selector: InterfaceSelector { InterfaceSelector(driver.configuration) }
    var gossipInterfaces: [Interface] { selector.gossipInterfaces(interfaces) }

    /// Returns the virtual interface on `base` that carries a floating address, or else `base`.
    func interface(of ip: IPAddress, on base: Interface) -> Interface {
        ip == filteredAddress ? base : virtualMACs.interface(of: ip, on: base) ?? base
    }

    /// Requests a new listing of the interfaces. The kernel may be slow, so the result arrives through the mailbox.
    func refresh() {
        retryAt = nil
        interfaceManager.refresh(.init(selector: selector, virtualMACAddresses: wantedMACs))
    }

    /// Stores the result of listing the interfaces. Returns whether the listing succeeded.
    func update(_ result: Result<InterfaceSnapshot, SystemError>, at now: Instant) -> Bool {
        isInitialized = true
        switch result {
        case .success(let listing):
            interfaces = listing.interfaces
            virtualMACs = listing.virtualMACs
            retryAt = listing.virtualMACs.nextRetry
            lastListingSucceeded = true
        case .failure(let error):
            if lastListingSucceeded { logger.error("can't list the network interfaces: \(error)") }
            lastListingSucceeded = false
            retryAt = now.advanced(by: .seconds(1))
        }
        return lastListingSucceeded
    }

    /// Updates the priority penalty, the medium and the warnings that follow from the state of the interfaces.
    func updatePenaltyAndWarnings(at now: Instant) {
        driver.perform(driver.node.setPriorityPenalty(selector.priorityPenalty(interfaces), at: now))
        let isOnWiFi = selector.isOnWiFi(for: driver.floatingAddresses.map(\.ip), in: interfaces)
        driver.perform(driver.node.setOnWiFi(isOnWiFi, at: now))
        let warnings = selector.warnings(interfaces)
        for warning in warnings where !self.warnings.contains(warning) { logger.warning("\(warning)") }
        self.warnings = warnings
        daemonState.update { ($0.networkWarnings, $0.interfaces) = (warnings, interfaces) }
    }

    /// Tells the node when a new local address has appeared. A renewed address doesn't count.
    func updateGossipAddresses(at now: Instant) {
        let usable = gossipInterfaces.flatMap(\.addresses)
            .filter { !$0.isTentative && !driver.isFloating($0.ip) }.map(\.ip)
        let isNew = usable.contains { gossipAddresses?.contains($0) == false }
        gossipAddresses = Set(usable)
        if isNew { driver.perform(driver.node.addressesChanged(at: now)) }
    }

    /// Returns the error message for a floating address that is outside all of this node's subnets.
    func outsideNetworkMessage(_ ip: IPAddress) -> String {
        let networks = interfaces.filter { !$0.isLoopback }.flatMap { interface in
            interface.addresses.filter { !$0.isHostAddress }.map { "\(interface.name) \($0.ip)/\($0.prefix)" }
        }
        let list = networks.isEmpty ? "this node has none yet" : networks.joined(separator: ", ")
        let advice =
            ip == driver.node.leasedAddress
            ? "If your router is new and a node still has its own address from the old one, restart that node"
            : "In [floating] addresses, set an address from the nodes' network, or \"auto\" to get one from the router"
        return "\(ip) isn't in any network of this node (\(list)). \(advice)"
    }
}
