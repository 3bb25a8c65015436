internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// The event loop of the node thread: it waits for input and deadlines, and dispatches them and the node's actions to
/// the components that own the sockets and state.
///
/// Gossip, election, lights and the watchdog run here, apart from HTTP, so that ten thousand slow downloads can't delay
/// an advertisement. The loop is confined to the thread that created it.
final class NodeLoop {
    /// Why the loop ended.
    enum ExitReason: Sendable {
        /// A stop was requested, and the node has left the cluster.
        case stopped
        /// An essential system call failed.
        case failed(SystemError)
    }

    /// The maximum age of the published state while the loop runs. Other threads treat four times this as a hang.
    private static let maxPublishInterval = Duration.milliseconds(500)
    /// A deadline handled within this time counts as on time, meaning that the process wasn't stalled.
    private static let deadlineTolerance = Duration.milliseconds(1)
    /// The minimum interval for publishing routine changes such as counters, because snapshots are expensive.
    private static let minPublishInterval = Duration.milliseconds(250)

    let setup: NodeSetup
    let logger: Logger
    let poller: Poller
    let gossip: GossipSocket
    /// Adds and removes addresses on its own thread, because the kernel may be slow.
    let interfaceManager: InterfaceManager
    let monitor: NetworkMonitor
    let driver: NodeDriver
    var lights: LightsDriver
    let controlSocket: ControlSocketHandler
    var watchdog: Watchdog
    private let systemd: SystemdNotifier
    let lifelines: Lifelines
    private var ticketKeySchedule = TicketKeySchedule()

    // The components. Each uses only those above it.
    /// The commands that wait for the other nodes to confirm their change.
    var confirmations = ConfirmationQueue()
    let network: NetworkState
    let addresses: LocalAddresses
    let standardMode: StandardModeVRRP
    let virtualMACs: VirtualMACMonitor
    let conflicts: ConflictMonitor
    let health: HealthReporter
    let dhcp: DHCPTransport
    let sharing: LoadSharing
    let connections: ConnectionWatcher
    let drain: DrainController
    let handover: AddressHandover
    let gossipTransport: GossipTransport
    let lifelineHandler: LifelineHandler
    let portProbes: PortProbeTracker
    let keys: KeyStorage
    let publisher: StatePublisher

    init(_ setup: NodeSetup) throws(SystemError) {
        let now = MonotonicClock.now()
        self.setup = setup
        logger = setup.logger
        poller = try Poller()
        gossip = try GossipSocket(
            port: setup.configuration.cluster.port, requiredPrefix: SealedLink.magicPrefix,
            linkOnlyPrefix: PairingMessage.magic)
        monitor = try NetworkMonitor()
        let announcer: AddressAnnouncer?
        do {
            announcer = try AddressAnnouncer()
        } catch {
            announcer = nil
            let warning = "this node can't tell the network when it takes over the floating address: \(error)"
            setup.daemonState.update { $0.faults.append(warning) }
            setup.logger.warning("\(warning)")
        }
        driver = NodeDriver(setup.makeNode(at: now), setup.configuration)
        lights = LightsDriver(
            configuration: setup.configuration.lights, triggerFile: setup.configuration.node.ledTriggerFile,
            daemonState: setup.daemonState,
            logger: setup.logger)
        watchdog = Watchdog(interval: Systemd.hasNotifySocket ? Systemd.watchdogInterval() : nil, at: now)
        let conflictProbe = try? ConflictProbe(
            for: driver.floatingAddresses.map(\.ip), of: driver.node.keyRing, poller: poller,
            token: WakeSource.addressClaims.token)
        lifelines = Lifelines(port: gossip.port, floating: Set(driver.floatingAddresses.map(\.ip)))
        if let problem = lifelines.problem {
            setup.daemonState.update { $0.limitations.append(problem) }
            setup.logger.warning("\(problem)")
        }
        try poller.add(setup.mailbox.wakeUp.descriptor, token: WakeSource.mailbox.token)
        for (descriptor, source) in zip(gossip.descriptors, [WakeSource.gossip4, .gossip6]) {
            try poller.add(descriptor, token: source.token)
        }
        try poller.add(monitor.descriptor, token: WakeSource.network.token)
        interfaceManager = try InterfaceManager(
            setup.configuration,
            leftovers: Set(driver.node.floatingAddresses.map(\.ip) + [setup.files.leasedAddress()].compactMap { $0 }),
            groups: gossip.groups, announcer: announcer, mailbox: setup.mailbox, logger: setup.logger)
        controlSocket = try ControlSocketHandler(setup)
        systemd = try SystemdNotifier()
        network = NetworkState(setup, driver: driver, interfaceManager: interfaceManager)
        addresses = LocalAddresses(setup, driver: driver, interfaceManager: interfaceManager, network: network)
        standardMode = StandardModeVRRP(
            setup, driver: driver, poller: poller, interfaceManager: interfaceManager, addresses: addresses)
        virtualMACs = VirtualMACMonitor(
            setup, driver: driver, network: network, addresses: addresses, announcer: announcer)
        conflicts = ConflictMonitor(
            setup, driver: driver, interfaceManager: interfaceManager, network: network, addresses: addresses,
            virtualMACs: virtualMACs, announcer: announcer, probe: conflictProbe)
        health = HealthReporter(
            driver: driver, network: network, addresses: addresses, standardMode: standardMode, conflicts: conflicts,
            daemonState: setup.daemonState)
        dhcp = DHCPTransport(
            setup, driver: driver, poller: poller, interfaceManager: interfaceManager, network: network)
        connections = try ConnectionWatcher(setup)
        // The threads of `connections`, `sharing` and `handover` run until `tearDown`, so nothing below may throw.
        sharing = LoadSharing(setup, driver: driver, addresses: addresses)
        drain = DrainController(setup, driver: driver, sharing: sharing)
        handover = AddressHandover(
            setup, driver: driver, interfaceManager: interfaceManager, network: network, addresses: addresses,
            sharing: sharing, drain: drain)
        gossipTransport = GossipTransport(setup, driver: driver, gossip: gossip, network: network, sharing: sharing)
        lifelineHandler = LifelineHandler(
            setup, driver: driver, poller: poller, gossipTransport: gossipTransport, lifelines: lifelines)
        portProbes = PortProbeTracker(driver: driver, poller: poller, port: gossip.port)
        keys = KeyStorage(setup, driver: driver, conflicts: conflicts)
        publisher = StatePublisher(
            setup, driver: driver, gossip: gossip, addresses: addresses, standardMode: standardMode,
            gossipTransport: gossipTransport, lifelines: lifelines)
        driver.executor = self
    }

    /// Runs until it is asked to stop.
    func run() -> ExitReason {
        drain.restoreState(at: MonotonicClock.now())
        network.refresh()
        // Nothing can be sent or received until the interfaces are known.
        while !network.isInitialized, !drain.isStopping {
            _ = setup.mailbox.wakeUp.wait(until: Instant(nanoseconds: .max))
            for message in setup.mailbox.takeAll() { handleMessage(message) }
        }
        // Close the lifelines last: peers that haven't received the leave message treat a closed lifeline as a crash.
        defer { lifelines.close() }
        while !isDone {
            do {
                let ready = try poller.wait(until: nextDeadline)
                driver.node.setWallClock(WallClock.uncheckedMilliseconds)
                runIteration(ready)
            } catch {
                tearDown()
                return .failed(error)
            }
        }
        tearDown()
        return .stopped
    }

    /// Releases all addresses, rules and threads, whatever state the node is in.
    private func tearDown() {
        // Tell the peers now, so that they needn't wait for a timeout.
        driver.perform(driver.node.stopNow(at: MonotonicClock.now()))
        for address in driver.floatingAddresses { addresses.release(address.ip) }
        handover.stop()
        connections.stop()
        sharing.ruleManager?.stop()
        interfaceManager.stop()
        lights.stop()
        interfaceManager.waitUntilStopped()
        sharing.ruleManager?.waitUntilStopped()
        confirmations.respond(with: driver.node.replicationProgress, at: Instant(nanoseconds: .max))
        controlSocket.close()
    }

    /// Whether a requested stop has completed or timed out.
    private var isDone: Bool {
        guard drain.isStopping else { return false }
        return driver.node.isStopped && handover.isIdle || driver.node.hasStopTimedOut(at: MonotonicClock.now())
    }

    private var nextDeadline: Instant {
        var next = min(driver.withNode { $0.nextDeadline }, publisher.publishedAt.advanced(by: Self.maxPublishInterval))
        func consider(_ deadline: Instant?) {
            if let deadline, deadline < next { next = deadline }
        }
        consider(lights.nextDeadline)
        consider(watchdog.nextDeadline)
        consider(addresses.nextDeadline)
        consider(handover.nextDeadline)
        consider(virtualMACs.nextDeadline)
        consider(conflicts.nextDeadline)
        consider(network.retryAt)
        consider(lifelines.nextDeadline)
        consider(portProbes.nextDeadline)
        consider(confirmations.nextDeadline)
        consider(driver.withNode { $0.stopDeadline })
        return next
    }

    /// Runs one loop iteration. Input is read before deadlines are checked: after a stall of this process, the leader's
    /// advertisements may be waiting in the socket and must not be taken as missed. Without a stall, the poller's
    /// result is recent enough.
    private func runIteration(_ ready: [Poller.Event]) {
        let (previousPublish, startedAt) = (publisher.publishedAt, MonotonicClock.now())
        for event in ready {
            switch WakeSource(event.token) {
            case .mailbox: for message in setup.mailbox.takeAll() { handleMessage(message) }
            case .gossip4: gossipTransport.receive(ipv6: false)
            case .gossip6: gossipTransport.receive(ipv4: false)
            case .network: handleNetworkChanges(at: MonotonicClock.now())
            case .addressClaims: conflicts.receiveClaims(at: MonotonicClock.now())
            case .advertisements: standardMode.receiveAdvertisements()
            case .dhcp: dhcp.receive()
            // Handled after all other input; see `LifelineHandler.handleEvents`.
            case .portProbe, .lifeline, nil: continue
            }
        }
        lifelineHandler.handleEvents(ready.filter { WakeSource($0.token) == .lifeline })
        let now = MonotonicClock.now()
        let due = driver.withNode { $0.nextDeadline }
        if due <= now {
            if due.duration(to: now) > Self.deadlineTolerance || startedAt.duration(to: now) > Self.deadlineTolerance {
                gossipTransport.receive()
                standardMode.receiveAdvertisements()
            }
            lifelineHandler.receiveLivenessAcks()
            driver.perform(driver.node.deadlineReached(at: MonotonicClock.now()))
        }
        if let due = network.retryAt, due <= now { network.refresh() }
        if addresses.expireOrphanedAddresses(at: now) {
            conflicts.startProbes(at: now)
            health.update(at: now)
        }
        if addresses.retryFailedClaims(at: now) { health.update(at: now) }
        addresses.reportOverdueRemovals(at: now)
        addresses.expirePendingClaims(at: now) { health.update(at: now) }
        virtualMACs.advance(at: now)
        if conflicts.advance(at: now) { health.update(at: now) }
        lifelineHandler.advance(at: now)
        portProbes.handleEvents(ready.filter { WakeSource($0.token) == .portProbe }, at: now)
        dhcp.closeIdleSocket()
        handover.advance(at: now)
        sharing.expireRetiredPorts(at: now)
        setup.daemonState.recordFeed.publish(driver.withNode { $0.records })
        if !confirmations.isEmpty { confirmations.respond(with: driver.node.replicationProgress, at: now) }
        lights.update(at: now)
        systemd.send(
            watchdog.feed(with: health.lastSelfCheck, isSiteWithheld: driver.node.siteAccess != .open, at: now))
        drain.reportCounts(at: now)
        let isPublishDue =
            previousPublish == publisher.publishedAt && previousPublish.advanced(by: Self.minPublishInterval) <= now
        if isPublishDue || publisher.areMembersStale { publishState(at: now) }
        if publisher.publishedAt != previousPublish, let key = SessionTicketKeys.shared.ownKey(),
            ticketKeySchedule.takeIfDue(key, membershipRevision: driver.node.membershipRevision, at: now)
        {
            driver.perform(driver.node.reportTicketKey(key))
        }
    }
}
