internal import Balancing
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// The node thread's part of load sharing, in which several nodes serve the floating addresses together.
final class LoadSharing {
    private let driver: NodeDriver
    private let addresses: LocalAddresses
    private let mailbox: Mailbox
    private let daemonState: DaemonState
    private let logger: Logger
    /// Nil until the settings allow load sharing, or if the thread couldn't be started.
    private(set) var ruleManager: ShareRuleManager?
    /// Whether the kernel supports load sharing; nil until that has been checked.
    private var isSupported: Bool?
    /// Why the kernel doesn't support it.
    private var supportProblem: String?
    /// The name of the floating addresses' interface.
    private(set) var interfaceName: String?
    /// How connections are distributed over the nodes; nil while this node takes no part.
    private(set) var plan: SharePlan?
    /// The configured services, and the ports of those that are available on this node.
    private var services: [Configuration.Service] = []
    private var localServicePorts: [UInt16] = []
    /// The web server's former ports, and until when their connections are still forwarded.
    private var retiredPorts: [UInt16: Instant] = [:]
    /// Set from when the settings switch load sharing off until the plan ends. The nodes keep forwarding packets
    /// meanwhile, so that existing connections continue.
    private var windDown: (startedAt: Instant, needsForwarding: Bool)?

    /// How long a holder may still send new connections to a node that has stopped asking for them.
    private static let minWindDownDuration = Duration.milliseconds(500)

    init(_ setup: NodeSetup, driver: NodeDriver, addresses: LocalAddresses) {
        (self.driver, self.addresses) = (driver, addresses)
        (mailbox, daemonState, logger) = (setup.mailbox, setup.daemonState, setup.logger)
        startRuleManagerIfNeeded()
    }

    private var configuration: Configuration { driver.configuration }

    /// Starts the thread for the packet filter rules, if the settings allow load sharing for the first time.
    private func startRuleManagerIfNeeded() {
        guard ruleManager == nil, configuration.floating.hasAddresses, configuration.sharingRestriction == nil else {
            return
        }
        ruleManager = try? ShareRuleManager(port: configuration.cluster.port, mailbox: mailbox, logger: logger)
    }

    /// Prepares for settings that have just replaced `before`. The next `update` applies them.
    func handleConfigurationChange(from before: Configuration, at now: Instant) {
        startRuleManagerIfNeeded()
        let retention = configuration.http.drainTimeout + Node.drainCloseMargin + Node.settlingPeriod
        for port in before.sharedPorts { retiredPorts[port] = now.advanced(by: retention) }
        for port in configuration.sharedPorts { retiredPorts[port] = nil }
        if configuration.distributesConnections {
            setWindDown(nil)
        } else if before.distributesConnections, plan != nil {
            setWindDown(now)
        }
    }

    private func setWindDown(_ startedAt: Instant?) {
        guard startedAt != nil || windDown != nil else { return }
        windDown = startedAt.map { ($0, true) }
        ruleManager?.setCountsForWindDown(startedAt != nil)
    }

    /// Decides from the open connections to each address (nil if unknown) whether this node still needs forwarding.
    func handleConnectionCounts(_ counts: [IPAddress: Int]?, at now: Instant) {
        guard let counts, let state = windDown, state.startedAt.advanced(by: Self.minWindDownDuration) <= now else {
            return
        }
        let needsForwarding = counts.contains { $0.value > 0 && addresses.held[$0.key] == nil }
        guard needsForwarding != state.needsForwarding else { return }
        windDown?.needsForwarding = needsForwarding
        update(at: now)
    }

    /// Stops forwarding the former ports whose connections have had time to finish.
    func expireRetiredPorts(at now: Instant) {
        guard retiredPorts.values.contains(where: { $0 <= now }) else { return }
        retiredPorts = retiredPorts.filter { $0.value > now }
        if plan != nil { applySharePlan() }
    }

    /// Handles the check of kernel support for load sharing. `problem` is nil if it is supported.
    func handleSupportCheck(_ problem: String?, at now: Instant) {
        (isSupported, supportProblem) = (problem == nil, problem)
        // Only at info level: a missing packet filter has already been reported, with advice.
        if let problem { logger.info("only the leader answers at the floating addresses: \(problem)") }
        update(at: now)
    }

    /// Recomputes this node's `ShareCapability` from the current interfaces and settings, and passes it to the node.
    func update(at now: Instant) {
        let restriction = configuration.sharingRestriction
        // Why this node takes no share of the load; nil if it does.
        var problem = restriction ?? supportProblem
        defer { daemonState.update { $0.sharingProblem = problem } }
        guard ruleManager != nil, isSupported == true else { return }
        // Reordering the addresses must not change the link.
        let links = driver.floatingAddresses.compactMap { addresses.baseInterface(of: $0.ip) }
        guard restriction == nil || windDown != nil,
            let link = links.first(where: { $0.name == interfaceName }) ?? links.first
        else {
            return driver.perform(driver.node.setShareCapability(nil, at: now))
        }
        let isNewLink = link.name != interfaceName
        interfaceName = link.name
        if !configuration.floating.sharesLoad {
            problem = problem ?? "[floating] share is off"
        } else if link.medium == .wireless {
            problem = problem ?? "\(link.name) is a Wi-Fi interface, and only nodes on a cable answer together"
        }
        let floatingIPs = Set(driver.floatingAddresses.map(\.ip))
        let shareAddress = ShareAddress(
            ipv4: link.sourceAddress(ipv4: true, except: floatingIPs)?.ip,
            ipv6: link.sourceAddress(ipv4: false, except: floatingIPs)?.ip)
        var capability = ShareCapability(
            address: shareAddress, weight: problem == nil ? configuration.floating.weight : nil)
        if restriction == nil { (capability.hasServices, capability.services) = (!services.isEmpty, localServicePorts) }
        capability.isBusy = driver.node.isBusy
        capability.needsForwarding = windDown?.needsForwarding == true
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
        guard plan == nil, windDown != nil else { return }
        setWindDown(nil)
        update(at: MonotonicClock.now())
    }

    /// The floating addresses on the interface that load sharing uses.
    private var sharedAddresses: [IPAddress] {
        driver.floatingAddresses.map(\.ip).filter { addresses.baseInterface(of: $0)?.name == interfaceName }
    }

    /// The web server's ports, including the former ones that no service has taken.
    private var webPorts: [UInt16] {
        configuration.sharedPorts + retiredPorts.keys.filter { port in !services.contains { $0.port == port } }.sorted()
    }

    private func applySharePlan() {
        guard let plan, let link = interfaceName else {
            return ruleManager?.apply(nil) ?? ()
        }
        ruleManager?.apply(
            .init(
                plan: plan, addresses: sharedAddresses, interfaceName: link,
                services: configuration.sharingRestriction == nil ? services : [], webPorts: webPorts,
                sharesByConnection: configuration.floating.shareBy == .connection,
                isStopping: driver.node.stopDeadline != nil))
    }

    /// Returns the ports of an address whose connections are routed by the share plan, including those that started at
    /// its holder.
    func sharedPorts(at ip: IPAddress) -> [UInt16] {
        guard driver.node.isSharing, let plan, sharedAddresses.contains(ip),
            let formerHolder = driver.node.holder(of: ip),
            plan.members.contains(where: { $0.node == formerHolder })
        else { return [] }
        return webPorts + services.map(\.port)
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

extension Configuration {
    /// Why the settings rule out load sharing and services; nil if they allow them.
    fileprivate var sharingRestriction: String? {
        if floating.mode == .standard { return "in standard mode only the leader answers" }
        return http.addresses.isEmpty ? nil : "[http] addresses lets this node listen at single addresses only"
    }

    /// Whether the settings let all nodes serve web connections.
    fileprivate var distributesConnections: Bool { floating.sharesLoad && sharingRestriction == nil }
}
