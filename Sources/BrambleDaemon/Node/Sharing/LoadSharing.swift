internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// The node thread's part of load sharing, in which several nodes serve the floating addresses together.
final class LoadSharing {
    private let driver: NodeDriver
    private let addresses: LocalAddresses
    private let configuration: Configuration
    private let daemonState: DaemonState
    private let logger: Logger
    /// Nil if the configuration rules out load sharing, or the thread couldn't be started.
    let ruleManager: ShareRuleManager?
    /// Whether the kernel supports load sharing; nil until that has been checked.
    private var isSupported: Bool?
    /// Why this node takes no share of the load; nil if it does.
    private var problem: String?
    /// The name of the floating addresses' interface.
    private(set) var interfaceName: String?
    /// How connections are distributed over the nodes; nil while this node takes no part.
    private(set) var plan: SharePlan?
    /// The configured services, and the ports of those that are available on this node.
    private var services: [Configuration.Service] = []
    private var localServicePorts: [UInt16] = []

    init(_ setup: NodeSetup, driver: NodeDriver, addresses: LocalAddresses, ruleManager: ShareRuleManager?) {
        (self.driver, self.addresses, self.ruleManager) = (driver, addresses, ruleManager)
        (configuration, daemonState, logger) = (setup.configuration, setup.daemonState, setup.logger)
        problem = Self.configurationProblem(setup)
    }

    /// Starts the thread for the packet filter rules; nil if load sharing is ruled out or the thread can't start.
    static func makeRuleManager(_ setup: NodeSetup) -> ShareRuleManager? {
        guard setup.hasFloatingAddresses, configurationProblem(setup) == nil else { return nil }
        return try? ShareRuleManager(setup.configuration, mailbox: setup.mailbox, logger: setup.logger)
    }

    /// Returns why the configuration rules out load sharing; nil if it allows it.
    private static func configurationProblem(_ setup: NodeSetup) -> String? {
        if setup.nodeConfiguration.mode == .standard { return "in standard mode only the leader answers" }
        if setup.configuration.floating.usesVirtualMAC { return "with [floating] virtual_mac only the leader answers" }
        if setup.configuration.http.addresses.isEmpty { return nil }
        return "[http] addresses lets this node listen at single addresses only"
    }

    /// Handles the check of kernel support for load sharing. `problem` is nil if it is supported.
    func handleSupportCheck(_ problem: String?, at now: Instant) {
        isSupported = problem == nil
        if let problem {
            self.problem = problem
            // Only at info level: a missing packet filter has already been reported, with advice.
            logger.info("only the leader answers at the floating addresses: \(problem)")
        }
        update(at: now)
    }

    /// Recomputes this node's `ShareCapability` from the current interfaces and passes it to the node.
    func update(at now: Instant) {
        defer {
            let problem = problem
            daemonState.update { $0.sharingProblem = problem }
        }
        guard ruleManager != nil, isSupported == true else { return }
        guard let link = driver.floatingAddresses.lazy.compactMap({ self.addresses.baseInterface(of: $0.ip) }).first
        else {
            return driver.perform(driver.node.setShareCapability(nil, at: now))
        }
        let isNewLink = link.name != interfaceName
        interfaceName = link.name
        problem = nil
        if !configuration.floating.sharesLoad {
            problem = "[floating] share is off"
        } else if MacvlanLinks.isWireless(link.name) {
            problem = "\(link.name) is a Wi-Fi interface, and only nodes on a cable answer together"
        }
        let floatingIPs = Set(driver.floatingAddresses.map(\.ip))
        let shareAddress = ShareAddress(
            ipv4: link.sourceAddress(ipv4: true, except: floatingIPs)?.ip,
            ipv6: link.sourceAddress(ipv4: false, except: floatingIPs)?.ip)
        var capability = ShareCapability(
            address: shareAddress, weight: problem == nil ? configuration.floating.weight : nil)
        (capability.hasServices, capability.services) = (!services.isEmpty, localServicePorts)
        capability.isBusy = driver.node.isBusy
        capability.endpointHash = ShareAnnouncement.hashEndpoints(of: sharedAddresses, ports: configuration.sharedPorts)
        daemonState.update { $0.shareAddress = shareAddress.ipv4 }
        driver.perform(driver.node.setShareCapability(capability, at: now))
        if isNewLink || plan != nil { applySharePlan() }
    }

    func updateServices(_ services: [Configuration.Service], localPorts: [UInt16], at now: Instant) {
        (self.services, localServicePorts) = (services, localPorts)
        daemonState.update { $0.services = services }
        update(at: now)
    }

    /// Switches to a new share plan; nil stops sharing.
    func setPlan(to plan: SharePlan?) {
        logSharingChange(from: self.plan, to: plan)
        self.plan = plan
        applySharePlan()
    }

    /// The floating addresses on the interface that load sharing uses.
    private var sharedAddresses: [IPAddress] {
        driver.floatingAddresses.map(\.ip).filter { addresses.baseInterface(of: $0)?.name == interfaceName }
    }

    private func applySharePlan() {
        guard let plan, let link = interfaceName else {
            return ruleManager?.apply(nil) ?? ()
        }
        ruleManager?.apply(
            .init(plan: plan, addresses: sharedAddresses, interfaceName: link, services: services))
    }

    /// Returns the ports of an address whose connections are routed by the share plan, including those that started at
    /// its holder.
    func sharedPorts(at ip: IPAddress) -> [UInt16] {
        guard driver.node.isSharing, let plan, sharedAddresses.contains(ip),
            let formerHolder = driver.node.holder(of: ip),
            plan.members.contains(where: { $0.node == formerHolder })
        else { return [] }
        return configuration.sharedPorts + services.map(\.port)
    }

    private func logSharingChange(from old: SharePlan?, to new: SharePlan?) {
        func weightedNodes(_ plan: SharePlan?) -> [NodeID] { plan?.members.filter { $0.weight > 0 }.map(\.node) ?? [] }
        let current = weightedNodes(new)
        guard current != weightedNodes(old), current.count > 1 || weightedNodes(old).count > 1 else { return }
        let names = driver.node.snapshot.memberNames
        let list = HumanFormat.list(current.map { names[$0] ?? $0.short }.sorted(by: NameOrder.isBefore))
        logger.info("new connections to the floating address go to \(list.isEmpty ? "its holder" : list)")
    }
}
