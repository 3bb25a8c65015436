public import HTTPCore
public import Logging
public import ReverseProxy
public import ServiceLifecycle
internal import Synchronization
public import Wire

/// The node's web server for HTTP/1.1 and HTTP/2. It serves the sites, the apps and the endpoints under `/.bramble/`.
///
/// It has its own threads and shares none with the node thread. ``run()`` may be called again after it has returned or
/// thrown.
public struct HTTPServer: Service {
    /// The server's addresses, limits and timeouts. The defaults suit a Raspberry Pi.
    public struct Configuration: Sendable {
        /// The TCP port; 0 lets the system choose one.
        public var port: UInt16 = 80
        /// The addresses to listen on, even if they aren't assigned yet; empty means all IPv4 and IPv6 addresses.
        ///
        /// Unless one is a loopback or wildcard address, the server also listens on 127.0.0.1.
        public var addresses: [IPAddress] = []
        /// The number of event loop threads; nil means one per core, at most four.
        public var threads: Int?
        /// The `listen` backlog: how many connections the kernel queues for `accept`.
        public var backlog: Int32 = 1024
        /// The maximum number of open connections. It is lowered if there aren't enough file descriptors.
        public var maximumConnections = 2048
        /// The maximum number of connections per IPv4 address or IPv6 /56. The node itself and trusted proxies are
        /// exempt.
        public var maximumConnectionsPerClient = 256
        /// The maximum number of bytes buffered for all clients together. Beyond it, the slowest clients are
        /// disconnected.
        public var maximumBufferedBytes = 64 << 20
        /// The maximum upload size in bytes.
        public var maximumUploadSize: UInt64 = 4 << 30
        /// The maximum length of the request line in bytes.
        public var maximumRequestLineLength = 8 << 10
        /// The maximum size of the request line and headers together, in bytes.
        public var maximumHeadSize = 16 << 10
        /// The maximum number of headers in a request.
        public var maximumHeaderCount = 100
        /// How long the head of a request may take to arrive.
        public var headTimeout: Duration = .seconds(10)
        /// How long a connection may stay open without a request.
        public var idleTimeout: Duration = .seconds(60)
        /// How long a client may take to read the next 4 KiB of a response, or the rest if that is less.
        public var writeTimeout: Duration = .seconds(30)
        /// How long a client may pause during an upload.
        public var uploadTimeout: Duration = .seconds(60)
        /// The proxies whose forwarding headers are trusted to identify the client.
        public var trustedProxies: [IPNetwork] = []
        /// The authenticating proxies, which may also tell apps which user has signed in.
        public var signInProxies: [IPNetwork] = []
        /// The loopback ports for tunnels' connectors, each with the headers that are believed there. No request at such
        /// a port counts as local.
        public var connectorPorts: [UInt16: ConnectorTrust] = [:]
        /// Whether files without precompressed variants are compressed on demand. Suitable only for low traffic.
        public var compressesOnDemand = false
        /// The password-protected parts of the site.
        public var privatePages = PrivatePages()
        /// Receives an entry for each request except the node's own; nil disables logging. It is called on event loops
        /// and must not block.
        public var accessLog: (@Sendable (AccessLogEntry) -> Void)?
        /// Collects visit statistics; nil disables them.
        public var visits: VisitStatistics?
        /// The apps to which matching requests are proxied.
        public var apps = AppRegistry()
        /// The HTTPS settings; nil disables HTTPS.
        public var https: HTTPSConfiguration?
        /// The certificates for HTTPS. While there is none, new HTTPS connections are closed.
        public var certificates = ServerCertificateStore()
        /// How long in-flight responses may continue during a shutdown or drain.
        public var shutdownTimeout: Duration = .seconds(10)

        /// Creates the default configuration.
        public init() {}
    }

    /// The settings for serving HTTPS in addition to HTTP.
    public struct HTTPSConfiguration: Sendable {
        /// The TCP port; 0 lets the system choose one.
        public var port: UInt16
        /// Whether HTTP requests are redirected to HTTPS.
        public var redirectsHTTP = false
        /// Whether responses carry `Strict-Transport-Security`, which makes browsers use only HTTPS for a year.
        public var sendsHSTS = false

        /// Creates the settings for HTTPS on `port`.
        public init(port: UInt16 = 443) { self.port = port }
    }

    /// The delay before a port that couldn't be bound is tried again.
    private static let bindRetryDelay = Duration.seconds(2)

    private let configurations: ConfigurationQueue
    private let site: ServedSite
    private let endpoints: NodeEndpoints
    private let logger: Logger
    private let shared = SharedServerState()
    private let onListening: @Sendable ([Wire.SocketAddress]) -> Void

    /// Creates a server for `site`. `onListening` receives the bound addresses each time HTTP gets a new listener.
    public init(
        configuration: Configuration, site: ServedSite, endpoints: NodeEndpoints, logger: Logger,
        onListening: @escaping @Sendable ([Wire.SocketAddress]) -> Void = { _ in }
    ) {
        configurations = ConfigurationQueue(configuration)
        self.site = site
        self.endpoints = endpoints
        self.logger = logger
        self.onListening = onListening
    }

    /// The addresses being listened on, with the actual port if 0 was configured; empty while the server isn't running.
    public var boundAddresses: [Wire.SocketAddress] { shared.server.withLock { $0 }?.addresses ?? [] }

    /// The ports for tunnels' connectors that the server listens on.
    public var boundConnectorPorts: Set<UInt16> { shared.server.withLock { $0 }?.connectorListeners.boundPorts ?? [] }

    /// A snapshot of the server's request and connection counters.
    public struct TrafficStatistics: Hashable, Sendable {
        /// The number of requests answered, with any status.
        public var requests: UInt64 = 0
        /// The number of open connections.
        public var openConnections = 0
        /// The number of connections with a request or response in flight, excluding the node's own requests.
        ///
        /// The value is at most half a second old, or 50 ms during a drain or shutdown.
        public var requestsInFlight = 0
        /// How many of `requestsInFlight` came over HTTP/1 from a proxy or a tunnel's connector, at any port.
        public var proxyRequestsInFlight = 0
        /// The number of requests answered by each event loop.
        var requestsPerLoop: [UInt64] = []

        /// Creates a snapshot with all counters at zero.
        public init() {}

        /// Whether every event loop has answered at least one request since `earlier`.
        public func hasProgressedOnAllLoops(since earlier: TrafficStatistics) -> Bool {
            !requestsPerLoop.isEmpty && requestsPerLoop.count == earlier.requestsPerLoop.count
                && zip(requestsPerLoop, earlier.requestsPerLoop).allSatisfy(>)
        }
    }

    /// The counters since the server last started; all zero before that.
    public var traffic: TrafficStatistics { shared.traffic }

    /// The responses to visitors since the server last started; nil before that.
    public var responseCounts: ResponseCounts? { shared.counters.withLock { $0 }.map { ResponseCounts($0.loops) } }

    /// Starts draining: idle connections close, and all others close after their next response, so that clients
    /// reconnect to whichever node holds the address.
    ///
    /// In-flight requests get `shutdownTimeout` to finish, or unlimited time if `hasTimeout` is false. Never blocks, and
    /// also applies to a later ``run()``.
    public func beginDrain(hasTimeout: Bool = true) {
        let drain = ConnectionDrain(gracePeriod: hasTimeout ? configurations.latest.shutdownTimeout : nil)
        shared.drain.withLock { $0 = drain }
        shared.server.withLock { $0 }?.beginDrain(within: drain.gracePeriod)
    }

    /// Stops draining, so that connections are kept alive again.
    public func endDrain() {
        shared.drain.withLock { $0 = nil }
        shared.server.withLock { $0 }?.endDrain()
    }

    /// Takes over a connected socket on which a linked home sends HTTP/1.1 requests for apps that have this home as a
    /// backup. Returns false, and leaves the socket to the caller, if the server isn't running.
    public func serveLinkedHome(on socket: Int32) -> Bool {
        shared.server.withLock { $0 }?.serve(socket, isLinkedHome: true) != nil
    }

    /// Like ``serveLinkedHome(on:)``, for a node of this cluster that relays requests for a site that it lacks.
    public func serveRelayingPeer(on socket: Int32) -> Bool {
        shared.server.withLock { $0 }?.serve(socket, isLinkedHome: false) != nil
    }

    /// Changes the configuration without closing a connection. Open connections use it from their next request.
    ///
    /// Returns when it is in force and the new ``ListenerStatus`` has been reported, or at once if the server isn't
    /// running. If a new port can't be bound, the server keeps the old one and retries.
    ///
    /// `addresses`, `threads`, `backlog`, `compressesOnDemand` and the objects `privatePages`, `visits`, `apps` and
    /// `certificates` must stay the same while the server runs.
    public func reconfigure(_ configuration: Configuration) async { await configurations.submit(configuration) }

    /// Serves until the task is cancelled or a graceful shutdown begins. A graceful shutdown lets in-flight responses
    /// finish.
    ///
    /// Throws a ``BindError`` if the server can't start listening for HTTP.
    public func run() async throws { try await run(requiresHTTP: true) { _ in } }

    /// Like ``run()``, but retries while the HTTP port can't be bound. `onStatus` receives each change of the status.
    public func run(reportingTo onStatus: @escaping @Sendable (ListenerStatus) -> Void) async throws {
        try await run(requiresHTTP: false, onStatus)
    }

    private func run(requiresHTTP: Bool, _ onStatus: @escaping @Sendable (ListenerStatus) -> Void) async throws {
        let wakeUps = configurations.open()
        defer { configurations.close() }
        let server = try await RunningServer.start(
            configurations.latest, site: site, endpoints: endpoints, logger: logger)
        shared.counters.withLock { $0 = server.counters }
        shared.server.withLock { $0 = server }
        if let drain = shared.drain.withLock({ $0 }) { server.beginDrain(within: drain.gracePeriod) }
        defer { shared.server.withLock { $0 = nil } }
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await applyChanges(to: server, on: wakeUps, requiresHTTP: requiresHTTP, onStatus) }
                group.addTask { try await gracefulShutdown() }
                try await group.next()
                group.cancelAll()
            }
        } catch {
            await server.stop(within: .zero)
            throw error
        }
        // Callers of `reconfigure` must not wait for the last responses.
        configurations.close()
        await server.stop(within: configurations.latest.shutdownTimeout)
    }

    /// Binds the ports, then applies each new configuration and retries failed ports. Ends only by throwing.
    private func applyChanges(
        to server: RunningServer, on wakeUps: AsyncStream<Void>, requiresHTTP: Bool,
        _ onStatus: (ListenerStatus) -> Void
    ) async throws {
        var last = ListenerStatus()
        var retryTimer: Task<Void, any Error>?
        defer { retryTimer?.cancel() }
        configurations.wakeUp()
        for await _ in wakeUps {
            var hasConnectorPorts = true
            await configurations.take { configuration, isChanged in
                if isChanged { await server.applySettings(of: configuration) }
                await server.listeners.bind(configuration) { status in
                    if status != last { onStatus(status) }
                    if status.http.addresses != last.http.addresses { announce(status.http.addresses) }
                    last = status
                }
                hasConnectorPorts = await server.connectorListeners.bind(configuration.connectorPorts)
            }
            if requiresHTTP, last.http.addresses.isEmpty, let error = last.http.error { throw error }
            retryTimer?.cancel()
            guard last.http.error != nil || last.https.error != nil || !hasConnectorPorts else { continue }
            retryTimer = Task { [configurations] in
                try await Task.sleep(for: Self.bindRetryDelay)
                configurations.wakeUp()
            }
        }
        throw CancellationError()
    }

    private func announce(_ addresses: [Wire.SocketAddress]) {
        let addressList = addresses.map(\.description).joined(separator: ", ")
        logger.info("The HTTP server is listening.", metadata: ["addresses": "\(addressList)"])
        onListening(addresses)
    }
}

/// The server's mutable state, accessible from any thread.
private final class SharedServerState: Sendable {
    let counters = Mutex<ServerCounters?>(nil)
    /// Nil while the server isn't running.
    let server = Mutex<RunningServer?>(nil)
    let drain = Mutex<ConnectionDrain?>(nil)

    var traffic: HTTPServer.TrafficStatistics {
        guard let counters = counters.withLock({ $0 }) else { return HTTPServer.TrafficStatistics() }
        var traffic = HTTPServer.TrafficStatistics()
        traffic.requestsPerLoop = counters.loops.map { $0.responsesByClass.reduce(0, +) }
        traffic.requests = traffic.requestsPerLoop.reduce(0, +)
        traffic.openConnections = max(0, counters.openConnections)
        traffic.requestsInFlight = max(0, counters.requestsInFlight)
        traffic.proxyRequestsInFlight = counters.loops.reduce(0) { $0 + $1.proxyRequestsInFlight }
        return traffic
    }
}

/// The parameters of a drain in progress, kept so that a restarted server drains too.
struct ConnectionDrain: Sendable {
    /// The time after which the remaining connections are aborted; nil for no limit.
    let gracePeriod: Duration?
}
