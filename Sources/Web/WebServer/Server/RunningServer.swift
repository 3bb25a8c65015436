internal import HTTPCore
internal import Logging
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import Wire

/// A started server: its event loop group, its listening sockets, and the state of each event loop.
struct RunningServer: Sendable {
    private let group: MultiThreadedEventLoopGroup
    let listeners: ListenerSet
    let connectorListeners: ConnectorListeners
    private let limiter: ConnectionLimiter
    private let loops: [NIOLoopBound<EventLoopState>]
    private let logger: Logger
    let counters: ServerCounters

    /// The addresses on which the server listens for HTTP.
    var addresses: [Wire.SocketAddress] { listeners.status.http.addresses }

    /// Starts the event loops. No port is bound yet.
    static func start(
        _ configuration: HTTPServer.Configuration, site: ServedSite, endpoints: NodeEndpoints, logger: Logger
    ) async throws -> RunningServer {
        let threads = max(1, configuration.threads ?? min(System.coreCount, CPUAffinity.allowedCount, 4))
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        do {
            return try await RunningServer(configuration, site, endpoints, logger, on: group)
        } catch {
            try? await group.shutdownGracefully()
            throw error
        }
    }

    private init(
        _ configuration: HTTPServer.Configuration, _ site: ServedSite, _ endpoints: NodeEndpoints, _ logger: Logger,
        on group: MultiThreadedEventLoopGroup
    ) async throws {
        self.group = group
        self.logger = logger
        let eventLoops = Array(group.makeIterator())
        let counters = ServerCounters(loops: eventLoops.map { _ in EventLoopCounters() })
        self.counters = counters
        let settings = ServerSettings(configuration, eventLoopCount: eventLoops.count, logger: logger)
        let redirector = HTTPSRedirector(configuration.certificates)
        let responder = Responder(
            site: site, endpoints: StatusEndpoints(node: endpoints, counters: counters), httpsRedirector: redirector,
            privatePages: configuration.privatePages,
            compressor: configuration.compressesOnDemand ? OnDemandCompressor() : nil,
            apps: settings.apps, logger: logger)
        let limiter = ConnectionLimiter(
            limit: settings.maxConnections, perClientLimit: settings.maxConnectionsPerClient, logger: logger)
        self.limiter = limiter
        var states: [ObjectIdentifier: NIOLoopBound<EventLoopState>] = [:]
        for (eventLoop, counters) in zip(eventLoops, counters.loops) {
            states[ObjectIdentifier(eventLoop)] = try await eventLoop.submit {
                let state = EventLoopState(
                    settings: settings, responder: responder, counters: counters, connectionLimiter: limiter,
                    eventLoop: eventLoop)
                return NIOLoopBound(state, eventLoop: eventLoop)
            }.get()
        }
        let statesByLoop = states
        loops = Array(statesByLoop.values)
        let exhaustionMonitor = DescriptorExhaustionMonitor(logger: logger) { [loops] in
            for loop in loops { loop.eventLoop.execute { loop.value.closeIdleConnections() } }
        }
        let context = Listener.Context(
            addresses: configuration.addresses, backlog: configuration.backlog, group: group,
            exhaustionMonitor: exhaustionMonitor
        ) { [certificates = configuration.certificates] channel, usesTLS in
            guard let state = statesByLoop[ObjectIdentifier(channel.eventLoop)] else { throw ChannelError.eof }
            let pipeline = channel.pipeline.syncOperations
            guard usesTLS else { return try pipeline.addHandler(HTTP1Connection(state.value)) }
            guard let tls = certificates.sslContext(for: ClientInfo.unmappedAddress(channel.localAddress)) else {
                throw ChannelError.eof
            }
            try pipeline.addHandlers([NIOSSLServerHandler(context: tls), ALPNHandler(state.value)])
        }
        listeners = ListenerSet(context, redirector: redirector)
        connectorListeners = ConnectorListeners { [backlog = configuration.backlog] addresses, trust in
            Listener.Context(addresses: addresses, backlog: backlog, group: group, exhaustionMonitor: exhaustionMonitor)
            {
                channel, _ in
                guard let state = statesByLoop[ObjectIdentifier(channel.eventLoop)] else { throw ChannelError.eof }
                try channel.pipeline.syncOperations.addHandler(HTTP1Connection(state.value, connector: trust))
            }
        }
    }

    /// Passes everything but the ports to the event loops, and returns when all of them use it.
    func applySettings(of configuration: HTTPServer.Configuration) async {
        let settings = ServerSettings(configuration, eventLoopCount: loops.count, logger: logger)
        limiter.setLimits(total: settings.maxConnections, perClient: settings.maxConnectionsPerClient)
        let applied = loops.map { loop in loop.eventLoop.submit { loop.value.apply(settings) } }
        for future in applied { try? await future.get() }
    }

    /// Serves a connected socket whose requests come from a linked home, or else from a relaying peer.
    func serve(_ socket: Int32, isLinkedHome: Bool) {
        let state = loops[Int(socket) % loops.count]
        _ = ClientBootstrap(group: state.eventLoop).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try Listener.setChildOptions(channel)
                let connection = HTTP1Connection(state.value)
                (connection.client.isLinkedHome, connection.client.isRelayingPeer) = (isLinkedHome, !isLinkedHome)
                connection.client.cameThroughProxy = true
                try channel.pipeline.syncOperations.addHandler(connection)
            }
        }.withConnectedSocket(socket)
    }

    /// Whether every event loop has started to stop, so that each further response closes its connection.
    var isStopping: Bool {
        get async {
            for loop in loops {
                let isLoopStopping = try? await loop.eventLoop.submit { loop.value.isStopping }.get()
                if isLoopStopping != true { return false }
            }
            return true
        }
    }

    /// Starts draining on all event loops: each connection closes after its current or next request.
    func beginDrain(within gracePeriod: Duration?) {
        let gracePeriod = gracePeriod.map { TimeAmount.nanoseconds($0.wholeNanoseconds) }
        for loop in loops { loop.eventLoop.execute { loop.value.beginDrain(within: gracePeriod) } }
    }

    /// Stops draining, so that connections are kept alive again.
    func endDrain() {
        for loop in loops { loop.eventLoop.execute { loop.value.endDrain() } }
    }

    /// Stops listening, gives in-flight responses `gracePeriod` to finish, then closes everything.
    func stop(within gracePeriod: Duration) async {
        await listeners.close()
        await connectorListeners.bind([:])
        let finished = loops.map { loop in loop.eventLoop.flatSubmit { loop.value.stop() } }
        let abortTasks = loops.map { loop in
            loop.eventLoop.scheduleTask(in: .nanoseconds(gracePeriod.wholeNanoseconds)) { loop.value.abortAll() }
        }
        for future in finished { try? await future.get() }
        for task in abortTasks { task.cancel() }
        do {
            try await group.shutdownGracefully()
        } catch {
            logger.warning("The HTTP server's threads didn't stop properly.", metadata: ["reason": "\(error)"])
        }
    }
}

extension ServerSettings {
    /// Derives the settings from `configuration`, capping the connections at the open file limit.
    init(_ configuration: HTTPServer.Configuration, eventLoopCount: Int, logger: Logger) {
        requestLimits = RequestLimits(
            maxRequestLineLength: configuration.maximumRequestLineLength, maxHeadSize: configuration.maximumHeadSize,
            maxHeaderCount: configuration.maximumHeaderCount)
        timeouts.head = TimeAmount(configuration.headTimeout)
        timeouts.idle = TimeAmount(configuration.idleTimeout)
        timeouts.write = TimeAmount(configuration.writeTimeout)
        timeouts.upload = TimeAmount(configuration.uploadTimeout)
        maxConnections = max(1, configuration.maximumConnections)
        maxConnectionsPerClient = max(1, configuration.maximumConnectionsPerClient)
        (maxBufferedBytes, maxUploadSize) = (
            configuration.maximumBufferedBytes / eventLoopCount, configuration.maximumUploadSize
        )
        self.eventLoopCount = eventLoopCount
        requestBodyQuota = MemoryQuota(configuration.maximumBufferedBytes / 4)
        clientResolver = ForwardedClientResolver(
            trusted: configuration.trustedProxies, signIn: configuration.signInProxies)
        (accessLog, visits, apps) = (configuration.accessLog, configuration.visits, configuration.apps)
        sendsHSTS = configuration.https?.sendsHSTS ?? false
        let allowedConnections = OpenFileLimit.raise(connections: maxConnections)
        guard allowedConnections < maxConnections else { return }
        logger.warning(
            "The system allows too few open files for the configured number of HTTP connections. Raise LimitNOFILE.",
            metadata: ["configured": "\(maxConnections)", "possible": "\(allowedConnections)"])
        maxConnections = allowedConnections
    }
}
