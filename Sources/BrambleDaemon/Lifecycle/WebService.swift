internal import LinuxPlatform
internal import Logging
internal import ReverseProxy
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer

/// Runs the web server, and retries while it can't bind. A port in use keeps the node from leading, but doesn't stop
/// the daemon.
struct WebService: Service {
    private let http: Configuration.HTTP
    private let tls: HTTPServer.HTTPSConfiguration?
    private let accessLog: AccessLog?
    private let site: ServedSite
    private let endpoints: NodeEndpoints
    private let daemonState: DaemonState
    private let drain: DrainSwitch
    private let privatePages: PrivatePages
    private let apps: AppRegistry
    private let logger: Logger

    private static let bindRetryDelay = Duration.seconds(2)

    init(
        _ http: Configuration.HTTP, tls: HTTPServer.HTTPSConfiguration? = nil, accessLog: AccessLog? = nil,
        site: ServedSite,
        endpoints: NodeEndpoints, daemonState: DaemonState,
        drain: DrainSwitch = DrainSwitch(), privatePages: PrivatePages = PrivatePages(),
        apps: AppRegistry = AppRegistry(),
        logger: Logger
    ) {
        (self.privatePages, self.apps) = (privatePages, apps)
        self.drain = drain
        self.http = http
        (self.tls, self.accessLog) = (tls, accessLog)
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
                if let accessLog { configuration.accessLog = { accessLog.add($0) } }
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
                // Capture the reader rather than the server, which references `DaemonState` and would form a retain
                // cycle.
                let traffic = server.trafficReader
                let (apps, drainTimeout) = (apps, http.drainTimeout)
                daemonState.update {
                    $0.readTraffic = { [weak drain] in
                        var statistics = traffic()
                        // App requests proxied from other nodes get the same drain timeout as this node's own clients.
                        if let time = drain?.timeOutOfService, time < drainTimeout {
                            statistics.requestsInFlight += apps.inboundTunnelCount()
                        }
                        return statistics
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

    /// Sleeps for the retry delay. Returns false if the daemon is stopping.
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
    /// Applies the configured limits and timeouts for clients.
    fileprivate mutating func apply(_ limits: Configuration.HTTP.Limits) {
        (maximumConnections, maximumConnectionsPerClient) = (limits.maxConnections, limits.maxConnectionsPerClient)
        (headTimeout, idleTimeout) = (limits.requestTimeout, limits.idleTimeout)
        (writeTimeout, maximumBufferedBytes) = (limits.writeTimeout, limits.maxBufferedBytes)
        (uploadTimeout, maximumUploadSize) = (limits.uploadTimeout, UInt64(limits.maxUploadSize))
    }
}

extension PrivatePages: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        // Urgent, so that newly private pages are protected before any slow step.
        [SettingsSubscription(to: \.protect, isUrgent: true) { self.setAreas($0.map { PrivateArea($0) }) }]
    }
}

extension PrivateArea {
    /// Creates a password-protected area from its configuration.
    init(_ area: Configuration.ProtectedArea) {
        self.init(path: area.path, users: area.users.mapValues { PasswordHash($0) })
    }
}

/// Starts and ends the draining of the web server's connections. Thread-safe and non-blocking.
final class DrainSwitch: Sendable {
    /// How the web server drains.
    enum Mode {
        case off
        /// An address has moved. Connections close after their current response, without a time limit, so clients of
        /// this node's other addresses lose nothing.
        case unbounded
        /// The node is going out of service. Requests that don't finish in time are cut off.
        case bounded
    }

    private struct State {
        var server: HTTPServer?
        var mode = Mode.off
        var boundedSince: ContinuousClock.Instant?
    }

    private let state = Mutex(State())

    /// The running server. A newly assigned server gets the current mode.
    var server: HTTPServer? {
        get { state.withLock { $0.server } }
        set {
            state.withLock {
                $0.server = newValue
                if $0.mode != .off { newValue?.beginDrain(hasTimeout: $0.mode == .bounded) }
            }
        }
    }

    /// How long the node has been out of service; nil if it is in service.
    var timeOutOfService: Duration? { state.withLock { $0.boundedSince?.duration(to: .now) } }

    /// Sets the drain mode and applies it to the running server.
    func set(_ mode: Mode) {
        state.withLock {
            $0.mode = mode
            $0.boundedSince = mode == .bounded ? $0.boundedSince ?? .now : nil
            if mode == .off {
                $0.server?.endDrain()
            } else {
                $0.server?.beginDrain(hasTimeout: mode == .bounded)
            }
        }
    }
}
