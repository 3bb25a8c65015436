public import Logging
internal import NIOCore
internal import NIOPosix
public import ServiceLifecycle
internal import Synchronization
public import Wire

/// The node's HTTP/1.1 server: the site, and what is below `/.bramble/`.
///
/// It has threads of its own and shares none with the node thread. ``run()`` may be called again after it has ended
/// or failed.
public struct HTTPServer: Service {
    /// Where and within which limits the server works. The defaults suit a Raspberry Pi.
    public struct Configuration: Sendable {
        /// The TCP port; 0 lets the system choose one.
        public var port: UInt16 = 80
        /// The addresses to listen on, whether the machine has them yet or not; empty: all, IPv6 and IPv4. If none of
        /// them is a loopback address or stands for all, the server listens on 127.0.0.1 too.
        public var addresses: [IPAddress] = []
        /// How many threads serve connections; nil: one for each core, at most four.
        public var threads: Int?
        /// How many connections the system may hold ready to be accepted.
        public var backlog: Int32 = 1024
        /// How many connections may be open. Fewer if the system does not grant the file descriptors.
        public var maximumConnections = 2048
        /// How many of them one visitor may have, which is an IPv4 address or a network of 2⁶⁴ IPv6 ones. The node itself and
        /// trusted proxies may have any number.
        public var maximumConnectionsPerClient = 256
        /// How many bytes of their responses clients may leave in memory, all together. Beyond that, the slowest are ended.
        public var maximumBufferedBytes = 64 << 20
        /// The largest upload in bytes.
        public var maximumUploadSize: UInt64 = 4 << 30
        /// The longest request line in bytes.
        public var maximumRequestLineLength = 8 << 10
        /// The longest head of a request in bytes.
        public var maximumHeadSize = 16 << 10
        /// The most fields of a request.
        public var maximumHeaderCount = 100
        /// How long the head of a request may take to arrive.
        public var headTimeout: Duration = .seconds(10)
        /// How long a connection may stay open without a request.
        public var idleTimeout: Duration = .seconds(60)
        /// How long a client may take less than 4 KiB of its response, or of what is left of it.
        public var writeTimeout: Duration = .seconds(30)
        /// How long a client may send nothing of an upload that it has begun.
        public var uploadTimeout: Duration = .seconds(60)
        /// The proxies that may say who the visitor is.
        public var trustedProxies: [IPNetwork] = []
        /// The proxies that may also tell apps which user has signed in.
        public var signInProxies: [IPNetwork] = []
        /// Whether files without compressed versions are compressed when they are asked for. For few visitors only.
        public var compressesOnDemand = false
        /// What needs a name and a password.
        public var privatePages = PrivatePages()
        /// Is told of each request, but for the node's own. It is called on event loops: it must not block. Nil costs nothing.
        public var accessLog: (@Sendable (AccessLogEntry) -> Void)?
        /// Counts visits; nil costs nothing.
        public var visits: VisitStatistics?
        /// The apps that answer for a part of the addresses.
        public var apps = AppRegistry()
        /// HTTPS; nil for none.
        public var https: HTTPSConfiguration?
        /// How long responses may go on when the server stops or drains.
        public var shutdownTimeout: Duration = .seconds(10)

        /// All defaults.
        public init() {}
    }

    /// How the server answers over HTTPS, besides HTTP.
    public struct HTTPSConfiguration: Sendable {
        /// The TCP port; 0 lets the system choose one.
        public var port: UInt16
        /// What it shows to browsers. As long as there is none, connections are closed.
        public var certificates: ServerCertificateStore
        /// Whether visitors are sent here from HTTP.
        public var redirectsHTTP = false
        /// Whether browsers are told to use only HTTPS for a year, even for links with `http://`.
        public var sendsHSTS = false
        /// Is told whether the port can be had, each time that this changes. The server goes on without it, and tries again.
        public var onBindResult: @Sendable (Result<[Wire.SocketAddress], BindError>) -> Void

        /// HTTPS on this port.
        public init(
            port: UInt16 = 443, certificates: ServerCertificateStore,
            onBindResult: @escaping @Sendable (Result<[Wire.SocketAddress], BindError>) -> Void = { _ in }
        ) {
            (self.port, self.certificates, self.onBindResult) = (port, certificates, onBindResult)
        }
    }

    private let configuration: Configuration
    private let site: ServedSite
    private let endpoints: NodeEndpoints
    private let logger: Logger
    private let shared = SharedServerState()
    private let onListening: @Sendable ([Wire.SocketAddress]) -> Void

    /// A server for this site. `onListening` is told the addresses each time that ``run()`` has begun to listen.
    public init(
        configuration: Configuration, site: ServedSite, endpoints: NodeEndpoints, logger: Logger,
        onListening: @escaping @Sendable ([Wire.SocketAddress]) -> Void = { _ in }
    ) {
        self.configuration = configuration
        self.site = site
        self.endpoints = endpoints
        self.logger = logger
        self.onListening = onListening
    }

    /// Where the server listens now, with the port that the system chose for port 0; empty while it does not.
    public var boundAddresses: [Wire.SocketAddress] { shared.addresses.withLock { $0 } }

    /// What the server has done since it began to listen, and does now.
    public struct TrafficStatistics: Hashable, Sendable {
        /// Requests answered, whatever the status.
        public var requests: UInt64 = 0
        /// Connections open now.
        public var openConnections = 0
        /// Connections on which a request or its response was under way when they were last looked at: half a second
        /// ago at most, 50 ms while the server drains or stops. The node's own requests to itself are not counted.
        public var requestsInFlight = 0
        /// Requests answered by each thread.
        var requestsPerLoop: [UInt64] = []

        /// Nothing done yet.
        public init() {}

        /// Whether each of the server's threads has answered somebody since `earlier`.
        public func hasProgressedOnAllLoops(since earlier: TrafficStatistics) -> Bool {
            !requestsPerLoop.isEmpty && requestsPerLoop.count == earlier.requestsPerLoop.count
                && zip(requestsPerLoop, earlier.requestsPerLoop).allSatisfy(>)
        }
    }

    /// What the server has done since it last began to listen; nothing before that.
    public var traffic: TrafficStatistics { shared.traffic }

    /// Tells the ``traffic`` of any moment, and keeps nothing of the server alive but its counters.
    public var trafficReader: @Sendable () -> TrafficStatistics {
        let shared = shared
        return { shared.traffic }
    }

    /// Each response is the last on its connection from now on, and idle connections end: clients come anew, to whichever
    /// node the address leads them. What is under way may go on for `shutdownTimeout`, or, where the drain is not bounded,
    /// to its end. Never blocks; holds for a later ``run()``, too.
    public func beginDrain(isBounded: Bool = true) {
        let drain = ConnectionDrain(gracePeriod: isBounded ? configuration.shutdownTimeout : nil)
        shared.drain.withLock { $0 = drain }
        shared.server.withLock { $0 }?.beginDrain(within: drain.gracePeriod)
    }

    /// Connections may stay open again.
    public func endDrain() {
        shared.drain.withLock { $0 = nil }
        shared.server.withLock { $0 }?.endDrain()
    }

    /// How many connections have a request or a response under way (``TrafficStatistics/requestsInFlight``).
    public var requestsInFlight: Int { traffic.requestsInFlight }

    /// Serves until the task is cancelled or a graceful shutdown begins; then lets responses under way finish.
    ///
    /// Throws a ``BindError`` if it can't listen.
    public func run() async throws {
        let server = try await RunningServer.start(configuration, site: site, endpoints: endpoints, logger: logger)
        shared.addresses.withLock { $0 = server.addresses }
        shared.counters.withLock { $0 = server.counters }
        shared.server.withLock { $0 = server }
        if let drain = shared.drain.withLock({ $0 }) { server.beginDrain(within: drain.gracePeriod) }
        defer {
            shared.addresses.withLock { $0 = [] }
            shared.server.withLock { $0 = nil }
        }
        let addressList = server.addresses.map(\.description).joined(separator: ", ")
        logger.info("The HTTP server is listening.", metadata: ["addresses": "\(addressList)"])
        onListening(server.addresses)
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await server.bindHTTPS() }
                try await gracefulShutdown()
                group.cancelAll()
            }
        } catch {
            await server.stop(within: .zero)
            throw error
        }
        await server.stop(within: configuration.shutdownTimeout)
    }

    /// Throws what ``run()`` would throw if the configured port can't be had now. Leaves nothing open.
    public static func checkBinding(_ configuration: Configuration) async throws(BindError) {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let result: Result<Void, BindError>
        do throws(BindError) {
            let channels = try await Listener.bind(configuration, on: group) { $0.close() }
            for channel in channels { try? await channel.close() }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        try? await group.shutdownGracefully()
        try result.get()
    }
}

/// Where a server listens and what it has counted, for any thread to read.
private final class SharedServerState: Sendable {
    let addresses = Mutex<[Wire.SocketAddress]>([])
    let counters = Mutex<ServerCounters?>(nil)
    /// While it runs.
    let server = Mutex<RunningServer?>(nil)
    let drain = Mutex<ConnectionDrain?>(nil)

    var traffic: HTTPServer.TrafficStatistics {
        guard let counters = counters.withLock({ $0 }) else { return HTTPServer.TrafficStatistics() }
        var traffic = HTTPServer.TrafficStatistics()
        traffic.requestsPerLoop = counters.loops.map { $0.responsesByClass.reduce(0, +) }
        traffic.requests = traffic.requestsPerLoop.reduce(0, +)
        traffic.openConnections = max(0, counters.openConnections)
        traffic.requestsInFlight = max(0, counters.requestsInFlight)
        return traffic
    }
}

/// Connections are to end.
struct ConnectionDrain: Sendable {
    /// After which time they are ended, whatever they do; nil for never.
    let gracePeriod: Duration?
}
