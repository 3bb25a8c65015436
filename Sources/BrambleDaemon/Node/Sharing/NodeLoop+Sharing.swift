internal import Balancing
internal import Exchange
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// The node thread's state of load sharing, in which several nodes serve the floating addresses together.
struct LocalSharingState {
    /// Nil if the configuration rules out load sharing, or the thread couldn't be started.
    let ruleManager: ShareRuleManager?
    /// Whether the kernel supports load sharing; nil until that has been checked.
    var isSupported: Bool?
    /// Why this node takes no share of the load; nil if it does.
    var problem: String?
    /// The name of the floating addresses' interface.
    var interfaceName: String?
    var plan: SharePlan?
    /// The configured services, and the ports of those that are available on this node.
    var services: [Configuration.Service] = []
    var localServicePorts: [UInt16] = []
    /// The number of open connections to the floating addresses during shutdown; nil while unknown.
    var connectionCount: Int?

    init(_ setup: NodeSetup) {
        let configuration = setup.configuration
        let nodeConfiguration = setup.nodeConfiguration
        let hasAddresses = !nodeConfiguration.floatingAddresses.isEmpty || nodeConfiguration.leasedRouterID != nil
        if nodeConfiguration.mode == .standard {
            problem = "in standard mode only the leader answers"
        } else if configuration.floating.usesVirtualMAC {
            problem = "with [floating] virtual_mac only the leader answers"
        } else if !configuration.http.addresses.isEmpty {
            problem = "[http] addresses lets this node listen at single addresses only"
        }
        guard hasAddresses, problem == nil else {
            ruleManager = nil
            return
        }
        ruleManager = try? ShareRuleManager(configuration, mailbox: setup.mailbox, logger: setup.logger)
    }
}

extension NodeLoop {
    /// Handles the check of kernel support for load sharing. `problem` is nil if it is supported.
    func handleSharingSupport(_ problem: String?, at now: Instant) {
        sharing.isSupported = problem == nil
        if let problem {
            sharing.problem = problem
            // Only at info level: a missing packet filter has already been reported, with advice.
            logger.info("only the leader answers at the floating addresses: \(problem)")
        }
        updateSharing(at: now)
    }

    /// Recomputes this node's `ShareCapability` from the current interfaces and passes it to the node.
    func updateSharing(at now: Instant) {
        defer {
            let problem = sharing.problem
            setup.daemonState.update { $0.sharingProblem = problem }
        }
        guard sharing.ruleManager != nil, sharing.isSupported == true else { return }
        guard let link = driver.floating.lazy.compactMap({ self.addresses.baseInterface(of: $0.ip) }).first else {
            return driver.perform(driver.node.setShareCapability(nil, at: now))
        }
        let isNewLink = link.name != sharing.interfaceName
        sharing.interfaceName = link.name
        sharing.problem = nil
        if !setup.configuration.floating.sharesLoad {
            sharing.problem = "[floating] share is off"
        } else if MacvlanLinks.isWireless(link.name) {
            sharing.problem = "\(link.name) is a Wi-Fi interface, and only nodes on a cable answer together"
        }
        let floatingIPs = Set(driver.floating.map(\.ip))
        let shareAddress = ShareAddress(
            ipv4: link.sourceAddress(ipv4: true, except: floatingIPs)?.ip,
            ipv6: link.sourceAddress(ipv4: false, except: floatingIPs)?.ip)
        var capability = ShareCapability(
            address: shareAddress, weight: sharing.problem == nil ? setup.configuration.floating.weight : nil)
        (capability.hasServices, capability.services) = (!sharing.services.isEmpty, sharing.localServicePorts)
        capability.isBusy = driver.node.isBusy
        capability.scope = ShareAnnouncement.hashEndpoints(of: sharedAddresses, ports: setup.configuration.sharedPorts)
        setup.daemonState.update { $0.shareAddress = shareAddress.ipv4 }
        driver.perform(driver.node.setShareCapability(capability, at: now))
        if isNewLink || sharing.plan != nil { applySharePlan() }
    }

    func updateServices(_ services: [Configuration.Service], localPorts: [UInt16], at now: Instant) {
        (sharing.services, sharing.localServicePorts) = (services, localPorts)
        setup.daemonState.update { $0.services = services }
        updateSharing(at: now)
    }

    /// Switches to a new share plan; nil stops sharing.
    func setSharePlan(to plan: SharePlan?) {
        logSharingChange(from: sharing.plan, to: plan)
        sharing.plan = plan
        applySharePlan()
    }

    private var sharedAddresses: [IPAddress] {
        driver.floating.map(\.ip).filter { addresses.baseInterface(of: $0)?.name == sharing.interfaceName }
    }

    private func applySharePlan() {
        guard let plan = sharing.plan, let link = sharing.interfaceName else {
            return sharing.ruleManager?.apply(nil) ?? ()
        }
        sharing.ruleManager?.apply(
            .init(plan: plan, addresses: sharedAddresses, interfaceName: link, services: sharing.services))
    }

    /// Returns the ports of an address whose connections are routed by the share plan, including those that started at
    /// its holder.
    func sharedPorts(at ip: IPAddress) -> [UInt16] {
        guard driver.node.isSharing, let plan = sharing.plan, sharedAddresses.contains(ip),
            let former = driver.node.holder(of: ip),
            plan.members.contains(where: { $0.node == former })
        else { return [] }
        return setup.configuration.sharedPorts + sharing.services.map(\.port)
    }

    private func logSharingChange(from old: SharePlan?, to new: SharePlan?) {
        func weightedNodes(_ plan: SharePlan?) -> [NodeID] { plan?.members.filter { $0.weight > 0 }.map(\.node) ?? [] }
        let current = weightedNodes(new)
        guard current != weightedNodes(old), current.count > 1 || weightedNodes(old).count > 1 else { return }
        let names = driver.node.snapshot.names
        let list = HumanFormat.list(current.map { names[$0] ?? $0.short }.sorted(by: NameOrder.isBefore))
        logger.info("new connections to the floating address go to \(list.isEmpty ? "its holder" : list)")
    }

    // MARK: - Datagrams from a floating address

    func send(_ bytes: [UInt8], from origin: IPAddress, to destination: SocketAddress) {
        var destination = destination
        if destination.ip.isLinkLocal, let link = network.interfaces.first(where: { $0.name == sharing.interfaceName })
        {
            destination = SocketAddress(ip: destination.ip, port: destination.port, interface: link.index)
        }
        if let error = gossip.send(bytes, to: destination, from: origin) { logger.debug("\(error)") }
    }

    /// Returns a datagram's real sender. The packet filter marks datagrams whose source is an address that this node
    /// holds itself; they come from another node, which their header identifies.
    func sender(of datagram: GossipSocket.Datagram) -> SocketAddress {
        guard datagram.source.port == ShareRules.probeSourcePort,
            sharing.plan?.members.contains(where: { [$0.address.ipv4, $0.address.ipv6].contains(datagram.source.ip) })
                == true,
            let id = SealedLink.claimedSender(of: datagram.bytes), let address = driver.node.address(of: id)
        else { return datagram.source }
        return address
    }

    // MARK: - Draining and shutdown

    /// Restores the drain state from disk at startup, so that a node under maintenance stays drained across restarts.
    func restoreDrainState(at now: Instant) {
        let wasDraining = setup.files.isDraining
        if wasDraining {
            logger.notice(
                "this node was out of service when it stopped, and stays out of service until you run `bramble resume`")
        }
        driver.perform(driver.node.restoreDraining(wasDraining, at: now))
    }

    /// Applies a change of the drain state to the web server, and stores it on disk.
    func applyDrainState(_ isDraining: Bool) {
        updateDrainMode()
        setup.fileWriter.save(isDraining: isDraining)
    }

    /// Reports the counts from which the node decides whether a drain or a graceful stop is finished.
    func reportDrainCounts(at now: Instant) {
        guard driver.withNode({ $0.isDrainReportDue(at: now) }) else { return }
        reportOpenConnections(at: now)
        let hasChanged = driver.node.reportRequestsInFlight(
            setup.daemonState.snapshot.readTraffic?().requestsInFlight ?? 0, at: now)
        if hasChanged { updateSharing(at: now) }
    }

    /// Starts draining this node's connections before it stops, if the node has any to wait for.
    func startShutdownDrain(at now: Instant) {
        guard let actions = driver.node.startShutdownDrain(at: now) else { return }
        let deadline = now.advanced(by: setup.configuration.http.drainTimeout + LingeringAddress.closeMargin)
        stopDeadline = max(stopDeadline ?? deadline, deadline)
        driver.perform(actions)
        if driver.node.isSharing {
            sharing.ruleManager?.startCountingConnections()
        } else {
            sharing.connectionCount = 0
        }
    }

    /// Records the number of open connections during shutdown; nil if it is unknown.
    func handleSharedConnectionCount(_ count: Int?, at now: Instant) {
        sharing.connectionCount = count
        reportOpenConnections(at: now)
    }

    private func reportOpenConnections(at now: Instant) {
        driver.perform(
            driver.node.reportOpenConnections(
                sharing.connectionCount, tunnels: setup.fetcher.exchange.tunnelCount(), at: now))
    }
}
