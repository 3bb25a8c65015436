internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// A floating address that has moved to another node but stays on this node's interface until its connections finish.
struct LingeringAddress {
    let interface: UInt32
    let startedAt: Instant
    /// When the address is removed even if connections remain.
    let deadline: Instant
    /// The deadline for suppressing ARP and NDP replies; nil once they are suppressed.
    var suppressionDeadline: Instant?
    /// When the address's lifetime must be renewed.
    var renewAt: Instant
    /// The number of open connections at the last count; nil if unknown.
    var connectionCount: Int?

    /// How long suppressing ARP and NDP may take. Two nodes replying is worse than a broken connection.
    static let suppressionTimeout = Duration.milliseconds(250)
    static let renewalInterval = Duration.milliseconds(250)
}

/// Moves a floating address between two running nodes without breaking a connection (`HandoverRules`). The successor
/// adopts the address and forwards existing connections to the former holder, where the address lingers until they
/// finish.
final class AddressHandover {
    private let driver: NodeDriver
    private let interfaceManager: InterfaceManager
    private let network: NetworkState
    private let addresses: LocalAddresses
    private let sharing: LoadSharing
    private let drain: DrainController
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    /// Nil until the settings allow a handover, or if its thread couldn't be started.
    private var manager: HandoverManager?
    /// The addresses that have moved to another node but stay here until their open connections finish.
    private var lingering: [IPAddress: LingeringAddress] = [:]
    /// The shared ports of adopted addresses that go to the former holder until the share rules reach all members.
    private var pendingSharedPorts: [IPAddress: [UInt16]] = [:]

    init(
        _ setup: NodeSetup, driver: NodeDriver, interfaceManager: InterfaceManager, network: NetworkState,
        addresses: LocalAddresses, sharing: LoadSharing, drain: DrainController
    ) {
        (self.driver, self.interfaceManager) = (driver, interfaceManager)
        (self.network, self.addresses) = (network, addresses)
        (self.sharing, self.drain) = (sharing, drain)
        (daemonState, mailbox, logger) = (setup.daemonState, setup.mailbox, setup.logger)
        startManagerIfNeeded()
    }

    /// Starts the handover thread, if the settings allow a handover for the first time.
    func startManagerIfNeeded() {
        let floating = driver.configuration.floating
        guard manager == nil, floating.hasAddresses, floating.mode == .sealed else { return }
        manager = try? HandoverManager(
            port: driver.configuration.cluster.port, mailbox: mailbox, daemonState: daemonState, logger: logger)
        // The last run may have stopped as the holder.
        for address in driver.floatingAddresses { didRelease(address.ip) }
    }

    /// Has the connections reset that programs on this node have opened to the services at an address.
    func didRelease(_ ip: IPAddress) {
        let ports = Set(driver.configuration.services.map(\.port))
        if !ports.isEmpty { manager?.post(.resetStranded(ip, ports: ports)) }
    }

    /// How long connections may stay at a former holder.
    private var lingerDuration: Duration { driver.configuration.http.drainTimeout + Node.drainCloseMargin }

    /// Whether no address lingers.
    var isIdle: Bool { lingering.isEmpty }
    /// When the last lingering address is removed at the latest.
    var lastDeadline: Instant? { lingering.values.map(\.deadline).max() }
    /// When the next lingering address must be renewed or released.
    var nextDeadline: Instant? {
        lingering.values.map { min($0.deadline, $0.renewAt, $0.suppressionDeadline ?? $0.deadline) }.min()
    }

    /// The link for an interface. For a macvlan it is the parent, whose ingress hook sees the frames first, and whose MAC
    /// address belongs to this node alone.
    private func handoverLink(on index: UInt32?) -> HandoverRules.Link? {
        network.interfaces.first { $0.index == index.map(network.virtualMACs.baseIndex) }.flatMap {
            HandoverRules.Link($0, floating: Set(driver.floatingAddresses.map(\.ip)))
        }
    }

    // MARK: - The successor

    /// Prepares to take an address over. The result always arrives through the mailbox, in a later loop iteration.
    func adopt(_ address: FloatingAddress, from holder: SocketAddress) {
        guard let manager, let link = handoverLink(on: addresses.targetInterface(of: address)?.index) else {
            return mailbox.post(.adopted(address.ip))
        }
        // Share rules that lack a member would reset its connections.
        let (ports, areRulesReady) = (sharing.sharedPorts(at: address.ip), driver.node.doShareRulesReachAllMembers)
        pendingSharedPorts[address.ip] = areRulesReady ? nil : ports
        manager.post(
            .adopt(
                address.ip, on: link, from: holder.ip, sharedPorts: areRulesReady ? ports : [],
                duration: lingerDuration + .seconds(1)))
    }

    /// Stops forwarding the shared ports to the former holder once the share rules are complete. The former holder may
    /// exit, and it drops the packets of services that it doesn't run.
    func handleSharePlanApplied() {
        guard driver.node.doShareRulesReachAllMembers else { return }
        for (ip, ports) in pendingSharedPorts { manager?.post(.setSharedPorts(ports, of: ip)) }
        pendingSharedPorts = [:]
    }

    /// Tells the node that forwarding to the former holder is set up, so that it can claim the address.
    func handleAdopted(_ ip: IPAddress, at now: Instant) {
        driver.perform(driver.node.didPrepareTakeover(ip, at: now))
        // The takeover didn't happen, but the new rules let this node reply to ARP, so suppress it again.
        guard let entry = lingering[ip], let link = handoverLink(on: entry.interface) else { return }
        manager?.post(.suppressARP(ip, on: link))
    }

    /// Takes a lingering address back into use, and resumes ARP and NDP replies for it.
    func reclaim(_ binding: AddressBinding) {
        guard let entry = lingering.removeValue(forKey: binding.ip) else { return }
        if entry.interface != binding.interface {
            addresses.release(AddressBinding(ip: binding.ip, interface: entry.interface))
        }
        manager?.post(.resumeARP(binding.ip))
        updateDrainMode()
    }

    // MARK: - The former holder

    /// Gives up an address that has moved to another node: once its connections finish, or immediately if handover is
    /// unavailable.
    func startLingering(_ address: FloatingAddress) {
        guard let manager, let interface = addresses.held[address.ip]?.interface,
            let link = handoverLink(on: interface)
        else {
            addresses.release(address.ip)
            didRelease(address.ip)
            return driver.perform(driver.node.didRelinquish(address.ip))
        }
        let now = MonotonicClock.now()
        let deadline = now.advanced(by: lingerDuration)
        addresses.detach(address.ip)
        lingering[address.ip] = LingeringAddress(
            interface: interface, startedAt: now, deadline: deadline,
            suppressionDeadline: now.advanced(by: LingeringAddress.suppressionTimeout),
            renewAt: now.advanced(by: LingeringAddress.renewalInterval))
        manager.post(.suppressARP(address.ip, on: link))
        driver.node.postponeStop(until: deadline)
    }

    /// Handles the result of suppressing ARP and NDP replies. If that failed, the address is released at once.
    func handleARPSuppressed(_ ip: IPAddress, _ isSuppressed: Bool) {
        guard var entry = lingering[ip] else { return }
        if isSuppressed {
            entry.suppressionDeadline = nil
            lingering[ip] = entry
            // From now on each response closes its connection, so that the client reconnects to the new holder.
            updateDrainMode()
        } else {
            stopLingering(ip)
        }
        driver.perform(driver.node.didRelinquish(ip))
    }

    func updateConnectionCounts(_ counts: [IPAddress: Int], at now: Instant) {
        for ip in Array(lingering.keys) { lingering[ip]?.connectionCount = counts[ip] }
        advance(at: now)
    }

    /// Renews the lingering addresses, and releases those that are finished or overdue.
    func advance(at now: Instant) {
        for (ip, entry) in lingering {
            let isFinished =
                entry.connectionCount == 0 && entry.startedAt.advanced(by: Node.minDrainDuration) <= now
            let suppressionTimedOut = entry.suppressionDeadline.map { $0 <= now } ?? false
            if isFinished || entry.deadline <= now || suppressionTimedOut {
                stopLingering(ip)
                if suppressionTimedOut { driver.perform(driver.node.didRelinquish(ip)) }
            } else if entry.renewAt <= now {
                lingering[ip]?.renewAt = now.advanced(by: LingeringAddress.renewalInterval)
                interfaceManager.claim(AddressBinding(ip: ip, interface: entry.interface), at: now)
            }
        }
    }

    private func stopLingering(_ ip: IPAddress) {
        guard let entry = lingering.removeValue(forKey: ip) else { return }
        addresses.release(AddressBinding(ip: ip, interface: entry.interface))
        manager?.post(.resumeARP(ip))
        didRelease(ip)
        switch entry.connectionCount {
        case .none: break
        case .some(0): logger.info("\(ip): all connections here have finished")
        case .some(let count) where driver.node.isSharing:
            let connections = HumanFormat.count(count, "connection")
            logger.info("\(ip): \(connections) \(count == 1 ? "goes" : "go") on without it")
        case .some(let count):
            logger.notice("\(ip): cut off \(HumanFormat.count(count, "connection")) that didn't finish in time")
        }
        updateDrainMode()
    }

    /// Releases the lingering addresses that are no longer floating.
    func releaseLostAddresses() {
        // The address may go to another host, so release it despite open connections.
        for ip in Array(lingering.keys) where !driver.isFloating(ip) { stopLingering(ip) }
    }

    /// Releases all lingering addresses, and stops the manager's thread.
    func stop() {
        for ip in lingering.keys { stopLingering(ip) }
        manager?.post(.stop)
    }

    private func updateDrainMode() { drain.setLingering(lingering.values.contains { $0.suppressionDeadline == nil }) }
}
