internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Executes the requests of `ShareRuleManager`. Confined to its thread.
final class ShareRuleWorker {
    private let inbox: Inbox<ShareRuleManager.PendingRequests>
    /// The gossip port, which also names the nftables tables and the routing table.
    private let port: UInt16
    private let mailbox: Mailbox
    private let logger: Logger
    private var filter: Nftables?
    private var routes: MarkedRoutes?
    /// Nil if the kernel can't report forwarded SYNs.
    private var synRescue: SYNRescue?
    private let generation = try? NftablesGeneration()
    /// The packet filter's generation when the rules were last known to be installed.
    private var checkedGeneration: UInt32?
    /// Whether the installed rules have been changed by a diversion.
    private var isDiverting = false
    /// The state currently installed.
    private var current: ShareRuleManager.DesiredState?
    private var installedRules: ShareRules?
    /// The IPv4 addresses of the nodes in this plan and earlier ones, most recent last.
    private var knownNodes: [IPAddress] = []
    /// The state that failed to install, and when to retry it.
    private var failed: (desired: ShareRuleManager.DesiredState, retryAt: Instant)?
    /// When the last count of the connections ended, and how long it took.
    private var lastCount = (endedAt: Instant.zero, duration: Duration.zero)
    private var nextRepairAt = Instant.zero

    /// Below the threads that move an address.
    private static let realTimePriority: Int32 = 18
    private static let maxKnownNodes = 128
    private static let repairInterval = Duration.seconds(1)
    private static let retryDelay = Duration.seconds(5)
    private static let minCountInterval = (shutdown: Duration.milliseconds(100), windDown: Duration.seconds(1))

    init(_ inbox: Inbox<ShareRuleManager.PendingRequests>, port: UInt16, mailbox: Mailbox, logger: Logger) {
        self.inbox = inbox
        self.port = port
        self.mailbox = mailbox
        self.logger = logger
    }

    func run() {
        mailbox.post(.sharingSupportChecked(checkKernelSupport()))
        while true {
            inbox.wakeUp.clear()
            let requests = inbox.withLock { pending in
                defer { (pending.desired, pending.diversions) = (nil, []) }
                return pending
            }
            for (node, replaysSYNs) in requests.diversions { divert(from: node, replaysSYNs: replaysSYNs) }
            synRescue?.readLog(at: MonotonicClock.now())
            // Only a diversion is urgent. The rest can take long enough to hold up the web server.
            RealTime.dropPriority()
            if let desired = requests.desired { reconcile(desired) }
            if requests.isStopping { break }
            let now = MonotonicClock.now()
            if let failed, failed.retryAt <= now { reconcile(failed.desired) }
            if let due = nextCountAt(for: requests), due <= now { countConnections(at: now) }
            if nextRepairAt <= now { repair(at: now) }
            let deadlines = [current == nil ? failed?.retryAt : nextRepairAt, nextCountAt(for: requests)]
            let deadline = deadlines.compactMap { $0 }.min() ?? Instant(nanoseconds: .max)
            _ = RealTime.setPriority(Self.realTimePriority)
            _ = synRescue?.wait(for: inbox.wakeUp, until: deadline) ?? inbox.wakeUp.wait(until: deadline)
        }
        uninstall()
        inbox.markStopped()
    }

    /// Makes the installed rules keep the new connections that are meant for a failed node.
    private func divert(from node: ShareAddress, replaysSYNs: Bool) {
        guard let filter, let commands = installedRules?.diversionCommands(from: ShareRules.NextHop(node)) else {
            return
        }
        do {
            if !commands.isEmpty { try filter.run(commands) }
            isDiverting = isDiverting || !commands.isEmpty
        } catch {
            // The next plan has the same effect.
            logger.debug("\(error)")
        }
        if replaysSYNs { synRescue?.replay(forwardedTo: node, at: MonotonicClock.now()) }
    }

    /// Tries all rules and routes once, on loopback with documentation addresses (RFC 5737, RFC 3849). This checks for
    /// kernel support, loads the kernel modules early and removes an earlier run's leftovers. Returns an error message
    /// on failure.
    private func checkKernelSupport() -> String? {
        let testAddresses: [IPAddress] = [.v4(0xC000_0201), .v6(0x2001_0DB8 << 32, 1)]
        do throws(Nftables.Failure) {
            let filter = try Nftables(on: .shared)
            let hop = ShareRules.NextHop(ipv4: .v4(0xC000_0202), ipv6: .v6(0xFE80 << 48, 2))
            var testRules = ShareRules(
                port: port, addresses: testAddresses, interfaceName: "lo", nextHops: [hop, hop], ownIndex: 0,
                groups: [.init(ports: [80], ring: [0, 1], owners: [0, 1])], ownerTTL: SharePlan.ownerTTL)
            try filter.run(testRules.commands)
            testRules.logsSYNs = true
            do {
                try filter.run(testRules.commands)
                synRescue = try SYNRescue(group: port, logger: logger)
            } catch {
                logger.info("visitors who connect just as their node fails will have to wait a second: \(error)")
            }
            try filter.run(ShareRules.removalCommands(port: port))
            self.filter = filter
        } catch {
            return "\(error)"
        }
        do throws(SystemError) {
            let routes = try MarkedRoutes(table: port)
            try routes.add(testAddresses)
            try routes.remove(testAddresses)
            try routes.removeRules()
            self.routes = routes
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Installs the desired state, or removes everything if it is nil, and posts the result.
    private func reconcile(_ desired: ShareRuleManager.DesiredState?) {
        failed = nil
        guard let desired, let filter, let routes, let localIndex = desired.plan.localIndex else {
            uninstall()
            return mailbox.post(.sharePlanApplied(nil))
        }
        guard desired != current || isDiverting else { return mailbox.post(.sharePlanApplied(desired.plan)) }
        do {
            let planNodes = desired.plan.members.compactMap(\.address.ipv4)
            knownNodes = (knownNodes.filter { !planNodes.contains($0) } + planNodes).suffix(Self.maxKnownNodes)
            try routes.add(desired.addresses)
            try install(makeRules(desired, localIndex), in: filter)
            try routes.remove(Set(current?.addresses ?? []).subtracting(desired.addresses))
            let lost = desired.plan.lostProviders.filter { current?.plan.lostProviders.contains($0) != true }
            current = desired
            mailbox.post(.sharePlanApplied(desired.plan))
            if !lost.isEmpty { tickleLocalClients(of: lost, at: desired.addresses) }
        } catch {
            logger.warning("only the leader answers at the floating addresses, for now: \(error)")
            uninstall(attempted: desired.addresses)
            failed = (desired, MonotonicClock.now().advanced(by: Self.retryDelay))
            mailbox.post(.sharePlanApplied(nil))
        }
    }

    /// Tickles the programs and containers on this machine that are connected to a service on a lost node. These
    /// connections bypass the holder, so only this node knows them.
    private func tickleLocalClients(of lost: [SharePlan.Member], at addresses: [IPAddress]) {
        do throws(SystemError) {
            let injector = try TCPInjector()
            for entry in try ConnectionTable().destinationNATs()
            where addresses.contains(entry.server.ip) && lost.contains(where: { $0.address.ipv4 == entry.target }) {
                injector.tickle(entry.client, from: entry.server)
            }
        } catch {
            logger.debug("\(error)")
        }
    }

    /// Restores what other programs have removed: a firewall reload flushes all tables, and systemd-networkd clears
    /// routing rules.
    private func repair(at now: Instant) {
        nextRepairAt = now.advanced(by: Self.repairInterval)
        guard let current, let filter, let installedRules else { return }
        do {
            try routes?.add(current.addresses)
            // Listing a chain takes milliseconds, and nothing can be missing unless the packet filter has changed.
            let latest = generation?.current()
            guard latest == nil || latest != checkedGeneration else { return }
            if !installedRules.areInstalled(in: filter) { try install(installedRules, in: filter) }
            checkedGeneration = latest
        } catch {
            // The next test datagram then fails, so this node gets no clients.
            logger.debug("\(error)")
        }
    }

    /// Replaces the installed rules, and logs if they had been removed. Another program can remove them at any time up
    /// to the commit.
    private func install(_ rules: ShareRules, in filter: Nftables) throws(Nftables.Failure) {
        let (oldRules, commands) = (installedRules, rules.commands)
        let wereInstalled = oldRules.map {
            $0.areInstalled(in: filter) && (try? filter.run($0.strictRemovalCommands + commands)) != nil
        }
        if wereInstalled != true { try filter.run(commands) }
        (installedRules, isDiverting) = (rules, false)
        synRescue?.reset()
        guard wereInstalled == false else { return }
        logger.notice("another program removed Bramble's rules from the packet filter, so they were added again")
    }

    private func makeRules(_ desired: ShareRuleManager.DesiredState, _ ownIndex: Int) -> ShareRules {
        let plan = desired.plan
        let web = ShareRules.PortGroup(ports: desired.webPorts, ring: plan.ring, owners: plan.slotOwners())
        var services = desired.services.map { (port: $0.port, target: $0.targetPort) }
        // While new settings are rolled out node by node, this node may not know all services yet.
        let unknownPorts = Set(plan.members.flatMap(\.services)).subtracting(services.map(\.port))
        services += unknownPorts.sorted().map { (port: $0, target: $0) }
        let groups = services.map { service in
            var group = ShareRules.PortGroup(
                ports: [service.port], servicePort: service.target, ring: plan.ring(of: service.port),
                owners: plan.slotOwners(of: service.port))
            group.lostProviders = plan.lostProviders.filter { $0.services.contains(service.port) }.map {
                ShareRules.NextHop($0.address)
            }
            return group
        }
        var rules = ShareRules(
            port: port, addresses: desired.addresses, interfaceName: desired.interfaceName,
            nextHops: plan.members.map { ShareRules.NextHop($0.address) }, ownIndex: ownIndex,
            groups: [web] + groups, ownerTTL: SharePlan.ownerTTL)
        (rules.hashesClientPort, rules.knownNodes) = (desired.sharesByConnection, knownNodes)
        rules.logsSYNs = synRescue != nil
        if desired.isStopping { rules.newConnectionTargets = plan.ring.filter { plan.members[$0].weight > 0 } }
        return rules
    }

    private func countConnections(at now: Instant) {
        let connections = try? SocketDiagnostics.activeConnections(
            to: Set(current?.addresses ?? []), ports: Set(current?.webPorts ?? []))
        mailbox.post(.sharedConnections(connections))
        let end = MonotonicClock.now()
        lastCount = (end, now.duration(to: end))
    }

    /// When to count the connections next, less often if counting is slow; nil if no count is wanted.
    private func nextCountAt(for requests: ShareRuleManager.PendingRequests) -> Instant? {
        let start = requests.shutdownCountStart
        guard start != nil || requests.isCountingForWindDown else { return nil }
        let interval = start != nil ? Self.minCountInterval.shutdown : Self.minCountInterval.windDown
        return max(start ?? .zero, lastCount.endedAt.advanced(by: max(interval, lastCount.duration * 20)))
    }

    /// Removes all installed rules and routes, and the routes that a failed installation may have added for
    /// `attempted`.
    private func uninstall(attempted: [IPAddress] = []) {
        guard current != nil || !attempted.isEmpty else { return }
        let addresses = Set(current?.addresses ?? []).union(attempted)
        let hasRules = installedRules != nil
        (current, installedRules) = (nil, nil)
        do {
            if hasRules { try filter?.run(ShareRules.removalCommands(port: port)) }
            try routes?.remove(addresses)
            try routes?.removeRules()
        } catch {
            logger.warning("\(error)")
        }
    }
}

extension ShareRules.NextHop {
    fileprivate init(_ address: ShareAddress) { self.init(ipv4: address.ipv4, ipv6: address.ipv6) }
}
