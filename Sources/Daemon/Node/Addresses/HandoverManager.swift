internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Wire

/// Updates the packet filter for planned address moves (`HandoverRules`), on its own thread so that the node thread
/// never waits. Results are posted to the mailbox.
///
/// Without a packet filter, every job is immediately reported as not done.
final class HandoverManager: Sendable {
    enum Job: Sendable {
        /// Temporarily forward the address's existing connections to its former holder, except those to `sharedPorts`.
        case adopt(IPAddress, on: HandoverRules.Link, from: IPAddress, sharedPorts: [UInt16], duration: Duration)
        /// Change the `sharedPorts` of an adopted address.
        case setSharedPorts([UInt16], of: IPAddress)
        /// Stop replying to ARP and NDP for the address, and periodically report its number of open connections.
        case suppressARP(IPAddress, on: HandoverRules.Link)
        /// Undo `suppressARP`.
        case resumeARP(IPAddress)
        /// Once the address is gone, reset the connections that local programs have opened to these ports of it.
        case resetStranded(IPAddress, ports: Set<UInt16>)
        case stop
    }

    fileprivate let inbox: Inbox<[Job]>

    /// Starts the thread. `port` is the gossip port.
    init(port: UInt16, mailbox: Mailbox, daemonState: DaemonState, logger: Logger)
        throws(SystemError)
    {
        inbox = try Inbox([])
        let manager = self
        _ = try NamedThread(name: "bramble-handover") {
            HandoverWorker(manager, port: port, mailbox: mailbox, daemonState: daemonState, logger: logger).run()
        }
    }

    func post(_ job: Job) { inbox.post { $0.append(job) } }

    fileprivate func takeJobs() -> [Job] {
        inbox.wakeUp.clear()
        return inbox.withLock { jobs in
            defer { jobs = [] }
            return jobs
        }
    }
}

/// Executes the jobs of `HandoverManager`. Confined to its thread.
private final class HandoverWorker {
    private let manager: HandoverManager
    private let mailbox: Mailbox
    private let daemonState: DaemonState
    private let logger: Logger
    private let filter: Nftables?
    /// The rules currently installed.
    private var rules: HandoverRules
    private let emptyRules: HandoverRules
    private var adoptionDeadlines: [IPAddress: Instant] = [:]
    private var suppressed: Set<IPAddress> = []
    private var nextCountAt: Instant?
    private var pendingResets: [IPAddress: (ports: Set<UInt16>, at: Instant)] = [:]
    /// Why the last reset has failed, by address.
    private var resetWarnings: [IPAddress: String] = [:]
    private let port: UInt16
    /// Whether the failure to count connections has been logged.
    private var hasLoggedCountFailure = false

    /// The node thread waits only 250 ms for a result. Without this priority, a busy machine may cut off connections.
    private static let realTimePriority: Int32 = 18
    /// The minimum interval between counts of the connections to suppressed addresses.
    private static let minCountInterval = Duration.milliseconds(100)
    /// The interval between counts is at least this multiple of the time that a count took. Counting is slow with many
    /// connections of any kind, and this thread preempts most others.
    private static let countIntervalFactor = 20
    /// Another thread removes the address, and a takeover should be over.
    private static let resetDelay = Duration.milliseconds(500)
    private static let resetRetryDelay = Duration.seconds(30)

    init(_ manager: HandoverManager, port: UInt16, mailbox: Mailbox, daemonState: DaemonState, logger: Logger) {
        (self.manager, self.port) = (manager, port)
        (self.mailbox, self.daemonState) = (mailbox, daemonState)
        self.logger = logger
        emptyRules = HandoverRules(port: port, maxAdoptionDuration: .zero)
        rules = emptyRules
        do {
            filter = try Self.makeVerifiedFilter(emptyRules)
        } catch {
            filter = nil
            let warning =
                "when a floating address moves (after a drain, a resign or a stop), its open connections will be "
                + "cut off: \(error). Everything else works. \(error.advice)"
            logger.notice("\(warning)")
            daemonState.update { $0.limitations.append(warning) }
        }
    }

    /// Tries all rules once, on loopback with documentation addresses (RFC 5737). This checks for kernel support and
    /// loads the kernel modules before they are needed.
    private static func makeVerifiedFilter(_ emptyRules: HandoverRules) throws(Nftables.Failure) -> Nftables {
        let filter = try Nftables(on: .shared)
        try filter.run(emptyRules.createTableCommand)
        guard let link = HandoverRules.Link.loopback else { return filter }
        var testRules = emptyRules
        testRules.adopt(.v4(0xC000_0201), on: link, from: .zero, localClients: [])
        testRules.suppress(.v4(0xC000_0202), on: link)
        try filter.run(testRules.commands(replacing: emptyRules))
        try filter.run(emptyRules.commands(replacing: testRules))
        return filter
    }

    func run() {
        _ = RealTime.setPriority(Self.realTimePriority)
        let wakeUp = manager.inbox.wakeUp
        guard let poller = try? Poller(), (try? poller.add(wakeUp.descriptor, token: Poller.Token(0))) != nil
        else { return }
        while true {
            let deadlines =
                Array(adoptionDeadlines.values) + pendingResets.values.map(\.at) + [nextCountAt].compactMap { $0 }
            let next = deadlines.min() ?? Instant(nanoseconds: .max)
            guard (try? poller.wait(until: next)) != nil else { return }
            for job in manager.takeJobs() {
                if case .stop = job { return }
                execute(job)
            }
            let now = MonotonicClock.now()
            expireAdoptions(at: now)
            resetStrandedConnections(at: now)
            if let due = nextCountAt, due <= now { countConnections(at: now) }
        }
    }

    private func execute(_ job: HandoverManager.Job) {
        switch job {
        case .adopt(let ip, let link, let holder, let sharedPorts, let duration):
            rules.maxAdoptionDuration = duration
            adopt(ip, on: link, from: holder, sharedPorts: sharedPorts)
            mailbox.post(.adopted(ip))
        case .setSharedPorts(let ports, let ip): updateRules { $0.setSharedPorts(ports, of: ip) }
        case .suppressARP(let ip, let link):
            updateRules { $0.suppress(ip, on: link) }
            let isSuppressed = rules.isSuppressed(ip)
            if isSuppressed { suppressed.insert(ip) }
            mailbox.post(.arpSuppressed(ip, isSuppressed))
            nextCountAt = suppressed.isEmpty ? nil : .zero
        case .resumeARP(let ip):
            suppressed.remove(ip)
            if suppressed.isEmpty { nextCountAt = nil }
            updateRules { $0.endSuppression(ip) }
        case .resetStranded(let ip, let ports):
            pendingResets[ip] = (ports, MonotonicClock.now().advanced(by: Self.resetDelay))
        case .stop: break
        }
    }

    private func adopt(_ ip: IPAddress, on link: HandoverRules.Link, from holder: IPAddress, sharedPorts: [UInt16]) {
        guard filter != nil else { return }
        let (startedAt, duration) = (MonotonicClock.now(), rules.maxAdoptionDuration)
        let holderMAC: MACAddress?
        do {
            holderMAC = try link.neighbourMAC(holder)
        } catch {
            return logger.warning("open connections to \(ip) at \(holder) will be cut off: \(error)")
        }
        guard let holderMAC else {
            return logger.notice(
                "open connections to \(ip) at \(holder) will be cut off: this node doesn't know that node's MAC address"
            )
        }
        // If local connections can't be listed, they are forwarded to the holder too. It took the address over from
        // this node, and forwards them back for just as long.
        let localClients = (try? SocketDiagnostics.activeConnections(to: [ip]))?[ip] ?? []
        suppressed.remove(ip)
        updateRules { $0.adopt(ip, on: link, from: holderMAC, localClients: localClients, sharedPorts: sharedPorts) }
        guard rules.isAdopted(ip) else { return }
        let now = MonotonicClock.now()
        adoptionDeadlines[ip] = now.advanced(by: duration)
        logger.debug("connections to \(ip) stay at \(holder); prepared in \(startedAt.duration(to: now))")
    }

    private func expireAdoptions(at now: Instant) {
        let expired = adoptionDeadlines.filter { $0.value <= now }.map(\.key)
        guard !expired.isEmpty else { return }
        for ip in expired { adoptionDeadlines[ip] = nil }
        updateRules { rules in
            for ip in expired { rules.endAdoption(ip) }
        }
    }

    private func resetStrandedConnections(at now: Instant) {
        for (ip, reset) in pendingResets where reset.at <= now {
            pendingResets[ip] = nil
            guard let filter else { continue }
            let previous = resetWarnings.removeValue(forKey: ip)
            do {
                try StrandedConnections.reset(
                    to: ip, ports: reset.ports, filter: filter, table: "bramble-reset-\(port)")
            } catch {
                let warning =
                    "this node's own connections to the services at \(ip) may hang: \(error). Restart the programs that have them."
                if warning != previous { logger.warning("\(warning)") }
                resetWarnings[ip] = warning
                pendingResets[ip] = (reset.ports, now.advanced(by: Self.resetRetryDelay))
            }
            let current = resetWarnings[ip]
            guard current != previous else { continue }
            daemonState.update {
                $0.limitations = $0.limitations.filter { $0 != previous } + [current].compactMap { $0 }
            }
        }
    }

    private func countConnections(at now: Instant) {
        nextCountAt = nil
        guard !suppressed.isEmpty else { return }
        var clients: [IPAddress: [SocketAddress]] = [:]
        do {
            let connections = try SocketDiagnostics.activeConnections(to: suppressed)
            for ip in suppressed { clients[ip] = connections[ip] ?? [] }
        } catch {
            logCountFailure(error)
        }
        let end = MonotonicClock.now()
        nextCountAt = end.advanced(by: max(Self.minCountInterval, now.duration(to: end) * Self.countIntervalFactor))
        mailbox.post(.lingeringConnections(clients))
    }

    private func logCountFailure(_ error: SystemError) {
        guard !hasLoggedCountFailure else { return }
        hasLoggedCountFailure = true
        let text =
            "this node can't tell whether a floating address that has moved away still has open connections here, so "
            + "it keeps the address for the whole [http] drain_timeout: \(error)"
        logger.notice("\(text)")
    }

    /// Applies a change to the installed rules. On failure, retries without interfaces that have vanished along with
    /// their rules. If that fails too, recreates all rules.
    private func updateRules(_ edit: (inout HandoverRules) -> Void) {
        guard let filter else { return }
        var desired = rules
        edit(&desired)
        guard desired != rules else { return }
        for isRetry in [false, true] {
            if isRetry {
                rules.removeDeletedLinks()
                desired.removeDeletedLinks()
            }
            do {
                try filter.run(desired.commands(replacing: rules))
                rules = desired
                return
            } catch {
                logger.debug("\(isRetry ? "creating all rules again" : "an interface may be gone"): \(error)")
            }
        }
        rules = emptyRules
        _ = try? filter.run(emptyRules.deleteTableCommand)
        do {
            try filter.run(emptyRules.createTableCommand + desired.commands(replacing: emptyRules))
            rules = desired
        } catch {
            logger.warning("open connections at the node that had the address before will be cut off: \(error)")
            _ = try? filter.run(emptyRules.createTableCommand)
        }
    }
}
