internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Has the kernel answer for the floating addresses together with other nodes (`SharePlan`), on a thread of its own: the node
/// thread may not wait for that. What came of it goes to the mailbox.
///
/// The holder alone has the addresses. The other nodes take what the rules mark for them (`MarkedRoutes`).
final class ShareKeeper: Sendable {
    /// What is to be in force.
    struct Wanted: Hashable, Sendable {
        var plan: SharePlan
        var addresses: [IPAddress]
        /// The name of the interface that they belong on.
        var link: String
        var services: [Configuration.Service]
    }

    fileprivate struct Wishes: Sendable {
        /// Nil if there is nothing new.
        var wanted: Wanted??
        var isCounting = false
        var isEnding = false
    }

    fileprivate let inbox: Inbox<Wishes>
    /// The rules are gone in this time, or `bramble tidy` removes them.
    private static let patience = Duration.milliseconds(1000)

    /// Starts the thread, which first finds out whether this kernel can do it at all.
    init(_ configuration: Configuration, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(Wishes())
        let keeper = self
        _ = try NamedThread(name: "bramble-share") {
            ShareWork(keeper, configuration, mailbox: mailbox, logger: logger).run()
        }
    }

    /// Brings this into force, in place of what was; nil ends it.
    func use(_ wanted: Wanted?) { inbox.post { $0.wanted = .some(wanted) } }

    /// Says again and again how many connections to the addresses are under way here.
    func count() { inbox.post { $0.isCounting = true } }

    /// Leaves nothing behind.
    func end() { inbox.post { $0.isEnding = true } }

    /// Waits until that is done, after `end`.
    func waitForEnd() { inbox.waitForEnd(until: MonotonicClock.now().advanced(by: Self.patience)) }
}

/// What the thread does. Belongs to it.
private final class ShareWork {
    private let keeper: ShareKeeper
    private let port: UInt16
    private let ports: [UInt16]
    private let spreadsConnections: Bool
    private let mailbox: Mailbox
    private let logger: Logger
    private var filter: Nftables?
    private var routes: MarkedRoutes?
    /// What is in force.
    private var current: ShareKeeper.Wanted?
    private var installed: ShareRules?
    /// The IPv4 addresses of the nodes in this plan and in earlier ones, the latest last.
    private var knownNodes: [IPAddress] = []
    /// What couldn't be brought into force, and when that is tried again.
    private var failed: (wanted: ShareKeeper.Wanted, retryAt: Instant)?
    private var countAt = Instant(nanoseconds: .max)
    private var repairAt = Instant.zero

    private static let maxKnownNodes = 128
    private static let repairPause = Duration.seconds(1)
    private static let retryPause = Duration.seconds(5)
    private static let countPause = Duration.milliseconds(100)

    init(_ keeper: ShareKeeper, _ configuration: Configuration, mailbox: Mailbox, logger: Logger) {
        self.keeper = keeper
        port = configuration.cluster.port
        ports = configuration.sharedPorts
        spreadsConnections = configuration.floating.shareBy == .connection
        self.mailbox = mailbox
        self.logger = logger
    }

    func run() {
        mailbox.post(.canShare(prepare()))
        while true {
            keeper.inbox.wakeUp.clear()
            let wishes = keeper.inbox.take { waiting in
                defer { waiting.wanted = nil }
                return waiting
            }
            if let wanted = wishes.wanted { bringAbout(wanted) }
            if wishes.isEnding { break }
            let now = MonotonicClock.now()
            if let failed, failed.retryAt <= now { bringAbout(failed.wanted) }
            if wishes.isCounting, countAt == Instant(nanoseconds: .max) || countAt <= now { count(at: now) }
            if repairAt <= now { repair(at: now) }
            let next = current == nil ? failed?.retryAt : repairAt
            _ = keeper.inbox.wakeUp.wait(until: min(next ?? countAt, countAt))
        }
        end()
        keeper.inbox.end()
    }

    /// Tries everything once, on the loopback interface and with addresses of nobody's (RFC 5737, RFC 3849): then it is known
    /// whether this kernel can do it, and what it has to load for that is there when it matters. What an earlier run has left
    /// is gone then, too.
    private func prepare() -> String? {
        let nobody: [IPAddress] = [.v4(0xC000_0201), .v6(0x2001_0DB8 << 32, 1)]
        do throws(Nftables.Failure) {
            let filter = try Nftables()
            let hop = ShareRules.Hop(ipv4: .v4(0xC000_0202), ipv6: .v6(0xFE80 << 48, 2))
            let trial = ShareRules(
                port: port, addresses: nobody, link: "lo", hops: [hop, hop], own: 0,
                groups: [.init(ports: ports, ring: [0, 1], owners: [0, 1])], ownerTTL: SharePlan.ownerHops)
            try filter.run(trial.commands)
            try filter.run(ShareRules.removal(port: port))
            self.filter = filter
        } catch {
            return "\(error)"
        }
        do throws(SystemError) {
            let routes = try MarkedRoutes(table: port)
            try routes.add(nobody)
            try routes.remove(nobody)
            try routes.removeRules()
            self.routes = routes
            return nil
        } catch {
            return "\(error)"
        }
    }

    private func bringAbout(_ wanted: ShareKeeper.Wanted?) {
        failed = nil
        guard let wanted, let filter, let routes, let own = wanted.plan.ownIndex else {
            end()
            return mailbox.post(.shared(nil))
        }
        guard wanted != current else { return mailbox.post(.shared(wanted.plan)) }
        do {
            let present = wanted.plan.members.compactMap(\.place.ipv4)
            knownNodes = (knownNodes.filter { !present.contains($0) } + present).suffix(Self.maxKnownNodes)
            try routes.add(wanted.addresses)
            try install(rules(wanted, own), in: filter)
            try routes.remove(Set(current?.addresses ?? []).subtracting(wanted.addresses))
            current = wanted
            mailbox.post(.shared(wanted.plan))
        } catch {
            logger.warning("only the leader answers at the floating addresses, for now: \(error)")
            end()
            failed = (wanted, MonotonicClock.now().advanced(by: Self.retryPause))
            mailbox.post(.shared(nil))
        }
    }

    /// Brings back what others have removed: a firewall that reloads flushes all tables, and systemd-networkd clears routing rules.
    private func repair(at now: Instant) {
        repairAt = now.advanced(by: Self.repairPause)
        guard let current, let filter, let installed else { return }
        do {
            try routes?.add(current.addresses)
            if !installed.areInForce(in: filter) { try install(installed, in: filter) }
        } catch {
            // The next trial fails, and this node gets no visitors.
            logger.debug("\(error)")
        }
    }

    /// Replaces the installed rules, and logs it if they were gone. Another program may remove them until the moment of the commit.
    private func install(_ rules: ShareRules, in filter: Nftables) throws(Nftables.Failure) {
        let (before, commands) = (installed, rules.commands)
        let wereThere = before.map {
            $0.areInForce(in: filter) && (try? filter.run($0.strictRemoval + commands)) != nil
        }
        if wereThere != true { try filter.run(commands) }
        installed = rules
        guard wereThere == false else { return }
        logger.notice("another program removed Bramble's rules from the packet filter, so they were added again")
    }

    private func rules(_ wanted: ShareKeeper.Wanted, _ own: Int) -> ShareRules {
        let plan = wanted.plan
        let web = ShareRules.Group(ports: ports, ring: plan.ring, owners: plan.owners())
        var services = wanted.services.map { (port: $0.port, target: $0.target) }
        // While people give one node after the other its new settings, this one may not know of all yet.
        let others = Set(plan.members.flatMap(\.services)).subtracting(services.map(\.port))
        services += others.sorted().map { (port: $0, target: $0) }
        let groups = services.map { service in
            ShareRules.Group(
                ports: [service.port], service: service.target, ring: plan.ring(of: service.port),
                owners: plan.owners(of: service.port))
        }
        var rules = ShareRules(
            port: port, addresses: wanted.addresses, link: wanted.link,
            hops: plan.members.map { .init(ipv4: $0.place.ipv4, ipv6: $0.place.ipv6) }, own: own,
            groups: [web] + groups, ownerTTL: SharePlan.ownerHops)
        (rules.spreadsConnections, rules.knownNodes) = (spreadsConnections, knownNodes)
        return rules
    }

    private func count(at now: Instant) {
        let found = try? Connections.underWay(to: Set(current?.addresses ?? []), ports: Set(ports))
        mailbox.post(.finishing(found.map { $0.values.reduce(0) { $0 + $1.count } }))
        // More rarely where it takes long.
        let end = MonotonicClock.now()
        countAt = end.advanced(by: max(Self.countPause, now.duration(to: end) * 20))
    }

    /// Leaves nothing behind.
    private func end() {
        guard let current else { return }
        (self.current, installed) = (nil, nil)
        do {
            try filter?.run(ShareRules.removal(port: port))
            try routes?.remove(current.addresses)
            try routes?.removeRules()
        } catch {
            logger.warning("\(error)")
        }
    }
}

extension Configuration {
    /// The ports that every node answers visitors at.
    var sharedPorts: [UInt16] { https.isOn ? [http.port, https.port] : [http.port] }
}
