internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Installs the packet filter rules and routes for a `SharePlan`, which distributes connections over the nodes, on its
/// own thread so that the node thread never waits. Results are posted to the mailbox.
///
/// Only the holder has the addresses. The other nodes accept the packets that the rules mark for them (`MarkedRoutes`).
final class ShareRuleManager: Sendable {
    /// The sharing configuration to install.
    struct DesiredState: Hashable, Sendable {
        var plan: SharePlan
        var addresses: [IPAddress]
        /// The name of the addresses' interface.
        var interfaceName: String
        var services: [Configuration.Service]
        /// The web server's ports.
        var webPorts: [UInt16]
        var sharesByConnection: Bool
        /// A stopping node forwards new connections to a member with a weight. The holder's rules may lag, and a
        /// connection accepted after the last count would be reset.
        var isStopping: Bool
    }

    fileprivate struct PendingRequests: Sendable {
        /// Nil if nothing has changed; `.some(nil)` to stop sharing.
        var desired: DesiredState??
        /// From when connections are counted often, for a shutdown; nil while the node isn't stopping.
        var shutdownCountStart: Instant?
        /// Whether connections are counted rarely, after load sharing was switched off.
        var isCountingForWindDown = false
        var isStopping = false
    }

    fileprivate let inbox: Inbox<PendingRequests>
    /// How long to wait for the rules to be removed. After that, `bramble tidy` removes them.
    private static let stopTimeout = Duration.milliseconds(1000)

    /// Starts the thread, which first checks whether the kernel supports load sharing. `port` is the gossip port.
    init(port: UInt16, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(PendingRequests())
        let manager = self
        _ = try NamedThread(name: "bramble-share") {
            ShareRuleWorker(manager, port: port, mailbox: mailbox, logger: logger).run()
        }
    }

    /// Requests that this state replace the installed one; nil stops sharing.
    func apply(_ desired: DesiredState?) { inbox.post { $0.desired = .some(desired) } }

    /// Starts reporting the number of open connections to the addresses periodically, for a shutdown.
    func startCountingConnections(at start: Instant) { inbox.post { $0.shutdownCountStart = start } }

    /// Starts or stops reporting that number once a second.
    func setCountsForWindDown(_ isCounting: Bool) { inbox.post { $0.isCountingForWindDown = isCounting } }

    /// Tells the thread to remove all rules and routes and exit.
    func stop() { inbox.post { $0.isStopping = true } }

    /// Waits for the thread to exit after `stop`, for at most `stopTimeout`.
    func waitUntilStopped() { inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.stopTimeout)) }
}

/// Executes the requests of `ShareRuleManager`. Confined to its thread.
private final class ShareRuleWorker {
    private let manager: ShareRuleManager
    /// The gossip port, which also names the nftables tables and the routing table.
    private let port: UInt16
    private let mailbox: Mailbox
    private let logger: Logger
    private var filter: Nftables?
    private var routes: MarkedRoutes?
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

    private static let maxKnownNodes = 128
    private static let repairInterval = Duration.seconds(1)
    private static let retryDelay = Duration.seconds(5)
    private static let minCountInterval = (shutdown: Duration.milliseconds(100), windDown: Duration.seconds(1))

    init(_ manager: ShareRuleManager, port: UInt16, mailbox: Mailbox, logger: Logger) {
        self.manager = manager
        self.port = port
        self.mailbox = mailbox
        self.logger = logger
    }

    func run() {
        mailbox.post(.sharingSupportChecked(checkKernelSupport()))
        while true {
            manager.inbox.wakeUp.clear()
            let requests = manager.inbox.withLock { pending in
                defer { pending.desired = nil }
                return pending
            }
            if let desired = requests.desired { reconcile(desired) }
            if requests.isStopping { break }
            let now = MonotonicClock.now()
            if let failed, failed.retryAt <= now { reconcile(failed.desired) }
            if let due = nextCountAt(for: requests), due <= now { countConnections(at: now) }
            if nextRepairAt <= now { repair(at: now) }
            let deadlines = [current == nil ? failed?.retryAt : nextRepairAt, nextCountAt(for: requests)]
            _ = manager.inbox.wakeUp.wait(until: deadlines.compactMap { $0 }.min() ?? Instant(nanoseconds: .max))
        }
        uninstall()
        manager.inbox.markStopped()
    }

    /// Tries all rules and routes once, on loopback with documentation addresses (RFC 5737, RFC 3849). This checks for
    /// kernel support, loads the kernel modules early and removes an earlier run's leftovers. Returns an error message
    /// on failure.
    private func checkKernelSupport() -> String? {
        let testAddresses: [IPAddress] = [.v4(0xC000_0201), .v6(0x2001_0DB8 << 32, 1)]
        do throws(Nftables.Failure) {
            let filter = try Nftables()
            let hop = ShareRules.NextHop(ipv4: .v4(0xC000_0202), ipv6: .v6(0xFE80 << 48, 2))
            let testRules = ShareRules(
                port: port, addresses: testAddresses, interfaceName: "lo", nextHops: [hop, hop], ownIndex: 0,
                groups: [.init(ports: [80], ring: [0, 1], owners: [0, 1])], ownerTTL: SharePlan.ownerTTL)
            try filter.run(testRules.commands)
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
        guard desired != current else { return mailbox.post(.sharePlanApplied(desired.plan)) }
        do {
            let planNodes = desired.plan.members.compactMap(\.address.ipv4)
            knownNodes = (knownNodes.filter { !planNodes.contains($0) } + planNodes).suffix(Self.maxKnownNodes)
            try routes.add(desired.addresses)
            try install(makeRules(desired, localIndex), in: filter)
            try routes.remove(Set(current?.addresses ?? []).subtracting(desired.addresses))
            current = desired
            mailbox.post(.sharePlanApplied(desired.plan))
        } catch {
            logger.warning("only the leader answers at the floating addresses, for now: \(error)")
            uninstall(attempted: desired.addresses)
            failed = (desired, MonotonicClock.now().advanced(by: Self.retryDelay))
            mailbox.post(.sharePlanApplied(nil))
        }
    }

    /// Restores what other programs have removed: a firewall reload flushes all tables, and systemd-networkd clears
    /// routing rules.
    private func repair(at now: Instant) {
        nextRepairAt = now.advanced(by: Self.repairInterval)
        guard let current, let filter, let installedRules else { return }
        do {
            try routes?.add(current.addresses)
            if !installedRules.areInstalled(in: filter) { try install(installedRules, in: filter) }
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
        installedRules = rules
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
            ShareRules.PortGroup(
                ports: [service.port], servicePort: service.target, ring: plan.ring(of: service.port),
                owners: plan.slotOwners(of: service.port))
        }
        var rules = ShareRules(
            port: port, addresses: desired.addresses, interfaceName: desired.interfaceName,
            nextHops: plan.members.map { .init(ipv4: $0.address.ipv4, ipv6: $0.address.ipv6) }, ownIndex: ownIndex,
            groups: [web] + groups, ownerTTL: SharePlan.ownerTTL)
        (rules.hashesClientPort, rules.knownNodes) = (desired.sharesByConnection, knownNodes)
        if desired.isStopping { rules.newConnectionTargets = plan.ring.filter { plan.members[$0].weight > 0 } }
        return rules
    }

    private func countConnections(at now: Instant) {
        let connections = try? SocketDiagnostics.activeConnections(
            to: Set(current?.addresses ?? []), ports: Set(current?.webPorts ?? []))
        mailbox.post(.sharedConnectionCounts(connections?.mapValues(\.count)))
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

extension Configuration {
    /// The HTTP and HTTPS ports, on which every node serves clients.
    var sharedPorts: [UInt16] { https.isEnabled ? [http.port, https.port] : [http.port] }
}
