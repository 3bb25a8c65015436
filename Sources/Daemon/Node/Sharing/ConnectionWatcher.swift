internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import WebServer
internal import Wire

/// Lists this node's long-lived client connections for its peers, and sends tickle ACKs to the clients of a lost node.
///
/// The lists come from periodic scans of the kernel's tables in a `Worker`, so requests cost nothing extra.
final class ConnectionWatcher: Sendable {
    fileprivate struct Requests: Sendable {
        var addresses: Set<IPAddress> = []
        var webPorts: Set<UInt16> = []
        /// The ports of the services that this node provides.
        var servicePorts: Set<UInt16> = []
        var tickles: [ClientConnection] = []
        var isStopping = false
    }

    private let inbox: Inbox<Requests>

    /// Starts the worker.
    init(_ setup: NodeSetup) throws(SystemError) {
        inbox = try Inbox(Requests())
        let worker = ConnectionWorker(
            inbox, mailbox: setup.mailbox, daemonState: setup.daemonState, logger: setup.logger)
        try Worker(name: "bramble-clients", watching: inbox.wakeUp.descriptor) { worker.step() }
    }

    /// Sets the floating addresses, and the web server's ports.
    func setEndpoints(_ addresses: [IPAddress], webPorts: [UInt16]) {
        inbox.post { ($0.addresses, $0.webPorts) = (Set(addresses), Set(webPorts)) }
    }

    func setServicePorts(_ ports: [UInt16]) { inbox.post { $0.servicePorts = Set(ports) } }

    /// Requests tickle ACKs for the clients of these connections.
    func tickle(_ connections: [ClientConnection]) { inbox.post { $0.tickles += connections } }

    /// Tells the worker to stop.
    func stop() { inbox.post { $0.isStopping = true } }
}

/// Executes the requests of `ConnectionWatcher`.
private final class ConnectionWorker {
    private let inbox: Inbox<ConnectionWatcher.Requests>
    private let mailbox: Mailbox
    private let daemonState: DaemonState
    private let logger: Logger
    private var table: ConnectionTable?
    private var tracker = ConnectionTracker()
    private var reported: [ClientConnection] = []
    private var nextScanAt = Instant.zero

    /// A connection is listed once two scans have found it.
    private static let scanInterval = Duration.milliseconds(400)
    /// Slow scans are spaced out, so that they take at most a fiftieth of a core.
    private static let (minPauseFactor, maxScanInterval) = (50, Duration.seconds(2))
    /// Tickles are paced, because a network interface queues only about a thousand packets.
    private static let (tickleBatchSize, tickleBatchPause) = (64, Duration.milliseconds(2))

    init(_ inbox: Inbox<ConnectionWatcher.Requests>, mailbox: Mailbox, daemonState: DaemonState, logger: Logger) {
        (self.inbox, self.mailbox, self.daemonState, self.logger) = (inbox, mailbox, daemonState, logger)
    }

    func step() -> Worker.Next {
        inbox.wakeUp.clear()
        let requests = inbox.withLock { requests in
            defer { requests.tickles = Array(requests.tickles.dropFirst(Self.tickleBatchSize)) }
            return requests
        }
        guard !requests.isStopping else { return .stop }
        tickle(requests.tickles.prefix(Self.tickleBatchSize))
        let now = MonotonicClock.now()
        if requests.tickles.count > Self.tickleBatchSize {
            return .wait(until: now.advanced(by: Self.tickleBatchPause))
        }
        if nextScanAt <= now { scan(requests) }
        return .wait(until: requests.addresses.isEmpty && tracker.isEmpty ? nil : nextScanAt)
    }

    private func tickle(_ connections: ArraySlice<ClientConnection>) {
        guard !connections.isEmpty else { return }
        do throws(SystemError) {
            let injector = try TCPInjector()
            for connection in connections { injector.tickle(connection.client, from: connection.server) }
        } catch {
            logger.debug("\(error)")
        }
    }

    private func scan(_ requests: ConnectionWatcher.Requests) {
        let start = MonotonicClock.threadTime()
        let lasting = tracker.update(open: openConnections(requests))
        if lasting != reported {
            let pages = ConnectionPage.pages(of: lasting)
            mailbox.post(.updateNode { $0.reportConnections(pages, at: $1) })
        }
        reported = lasting
        let pause = min((MonotonicClock.threadTime() - start) * Self.minPauseFactor, Self.maxScanInterval)
        nextScanAt = MonotonicClock.now().advanced(by: max(Self.scanInterval, pause))
    }

    private func openConnections(_ requests: ConnectionWatcher.Requests) -> Set<ClientConnection> {
        var open: Set<ClientConnection> = []
        // A socket that the web server has closed may still be sending, so known connections are followed to their end.
        if !tracker.isEmpty || daemonState.snapshot.readTraffic?().openConnections ?? 0 > 0 {
            let sockets = try? SocketDiagnostics.activeEndpoints(at: requests.addresses, ports: requests.webPorts)
            open.formUnion((sockets ?? []).map { ClientConnection(server: $0.local, client: $0.peer) })
        }
        guard !requests.servicePorts.isEmpty else { return open }
        if table == nil { table = try? ConnectionTable() }
        // A service's sockets have the node's own address, or are in a container.
        for entry in (try? table?.destinationNATs()) ?? []
        where requests.addresses.contains(entry.server.ip) && requests.servicePorts.contains(entry.server.port) {
            open.insert(ClientConnection(server: entry.server, client: entry.client))
        }
        return open
    }
}
