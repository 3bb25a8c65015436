internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer

/// The web server, tried again for as long as it cannot listen: a taken port is a reason not to lead, not a reason to
/// end.
struct WebService: Service {
    private let http: Configuration.HTTP
    private let tls: HTTPServer.HTTPSConfiguration?
    private let log: AccessLog?
    private let site: ServedSite
    private let endpoints: NodeEndpoints
    private let daemonState: DaemonState
    private let drain: DrainSwitch
    private let privatePages: PrivatePages
    private let apps: AppRegistry
    private let logger: Logger

    private static let bindRetryDelay = Duration.seconds(2)

    init(
        _ http: Configuration.HTTP, tls: HTTPServer.HTTPSConfiguration? = nil, log: AccessLog? = nil, site: ServedSite,
        endpoints: NodeEndpoints, daemonState: DaemonState,
        drain: DrainSwitch = DrainSwitch(), privatePages: PrivatePages = PrivatePages(),
        apps: AppRegistry = AppRegistry(),
        logger: Logger
    ) {
        (self.privatePages, self.apps) = (privatePages, apps)
        self.drain = drain
        self.http = http
        (self.tls, self.log) = (tls, log)
        self.site = site
        self.endpoints = endpoints
        self.daemonState = daemonState
        self.logger = logger
    }

    func run() async throws {
        defer {
            daemonState.update { $0.readTraffic = nil }
            drain.server = nil
        }
        while true {
            do {
                var configuration = HTTPServer.Configuration()
                configuration.port = http.port
                configuration.addresses = http.addresses
                configuration.shutdownTimeout = http.drainTimeout
                configuration.https = tls
                configuration.apply(http.limits)
                configuration.trustedProxies = http.trustedProxies
                configuration.signInProxies = http.signInProxies
                (configuration.privatePages, configuration.apps) = (privatePages, apps)
                if let log { configuration.accessLog = { log.add($0) } }
                configuration.visits = daemonState.visits
                let daemonState = daemonState
                let server = HTTPServer(
                    configuration: configuration, site: site, endpoints: endpoints, logger: logger
                ) { _ in
                    daemonState.update {
                        $0.isListening = true
                        $0.httpProblem = nil
                    }
                }
                // Not the server itself: it holds the facts, which would then hold each other for ever.
                let traffic = server.trafficReader
                let (apps, limit) = (apps, http.drainTimeout)
                daemonState.update {
                    $0.readTraffic = { [weak drain] in
                        var now = traffic()
                        // What apps answer for other nodes gets as much time as this node's own visitors.
                        if let time = drain?.timeOutOfService, time < limit {
                            now.requestsInFlight += apps.inboundTunnelCount()
                        }
                        return now
                    }
                }
                drain.server = server
                return try await server.run()
            } catch let error as BindError {
                let problem = "\(error)"
                if daemonState.snapshot.httpProblem == nil { logger.error("\(problem)") }
                daemonState.update {
                    $0.isListening = false
                    $0.httpProblem = problem
                }
                guard await waitBeforeRetry() else { return }
            }
        }
    }

    /// Waits a while; false if the daemon is stopping.
    private func waitBeforeRetry() async -> Bool {
        do {
            try await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.bindRetryDelay) }
            return true
        } catch {
            return false
        }
    }
}

extension HTTPServer.Configuration {
    /// How much visitors may ask of the node, as the settings say.
    fileprivate mutating func apply(_ limits: Configuration.HTTP.Limits) {
        (maximumConnections, maximumConnectionsPerClient) = (limits.maxConnections, limits.maxConnectionsPerClient)
        (headTimeout, idleTimeout) = (limits.requestTimeout, limits.idleTimeout)
        (writeTimeout, maximumBufferedBytes) = (limits.writeTimeout, limits.maxBufferedBytes)
        (uploadTimeout, maximumUploadSize) = (limits.uploadTimeout, UInt64(limits.maxUploadSize))
    }
}

extension PrivateArea {
    /// What the settings say.
    init(_ area: Configuration.ProtectedArea) {
        self.init(path: area.path, users: area.users.mapValues { PasswordHash($0) })
    }
}

/// Has the web server finish with its clients, or lets them stay again; for any thread, and without waiting.
final class DrainSwitch: Sendable {
    /// What it is turned to.
    enum Mode {
        case off
        /// An address has moved: clients come anew when they have what they asked for, however long that takes; whoever
        /// is at another address of this node loses nothing.
        case unbounded
        /// The node goes out of service: what is not finished in time is ended.
        case bounded
    }

    private struct State {
        var server: HTTPServer?
        var mode = Mode.off
        var boundedSince: ContinuousClock.Instant?
    }

    private let state = Mutex(State())

    /// The server that runs; a new one finds the switch as it is.
    var server: HTTPServer? {
        get { state.withLock { $0.server } }
        set {
            state.withLock {
                $0.server = newValue
                if $0.mode != .off { newValue?.beginDrain(isBounded: $0.mode == .bounded) }
            }
        }
    }

    /// For how long the node has been out of service; nil if it isn't.
    var timeOutOfService: Duration? { state.withLock { $0.boundedSince?.duration(to: .now) } }

    /// Turns it.
    func set(_ mode: Mode) {
        state.withLock {
            $0.mode = mode
            $0.boundedSince = mode == .bounded ? $0.boundedSince ?? .now : nil
            if mode == .off {
                $0.server?.endDrain()
            } else {
                $0.server?.beginDrain(isBounded: mode == .bounded)
            }
        }
    }
}
