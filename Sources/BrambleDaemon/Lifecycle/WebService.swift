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
    private let secure: HTTPServer.Secure?
    private let log: AccessLog?
    private let site: ServedSite
    private let endpoints: NodeEndpoints
    private let facts: Facts
    private let drain: DrainSwitch
    private let privatePages: PrivatePages
    private let apps: Apps
    private let logger: Logger

    private static let pause = Duration.seconds(2)

    init(
        _ http: Configuration.HTTP, secure: HTTPServer.Secure? = nil, log: AccessLog? = nil, site: ServedSite,
        endpoints: NodeEndpoints, facts: Facts,
        drain: DrainSwitch = DrainSwitch(), privatePages: PrivatePages = PrivatePages(), apps: Apps = Apps(),
        logger: Logger
    ) {
        (self.privatePages, self.apps) = (privatePages, apps)
        self.drain = drain
        self.http = http
        (self.secure, self.log) = (secure, log)
        self.site = site
        self.endpoints = endpoints
        self.facts = facts
        self.logger = logger
    }

    func run() async throws {
        defer {
            facts.update { $0.traffic = nil }
            drain.server = nil
        }
        while true {
            do {
                var configuration = HTTPServer.Configuration()
                configuration.port = http.port
                configuration.addresses = http.addresses
                configuration.shutdownTimeout = http.drainTimeout
                configuration.secure = secure
                configuration.apply(http.limits)
                configuration.trustedProxies = http.trustedProxies
                configuration.signInProxies = http.signInProxies
                (configuration.privatePages, configuration.apps) = (privatePages, apps)
                if let log { configuration.accessLog = { log.add($0) } }
                configuration.visits = facts.visits
                let facts = facts
                let server = HTTPServer(
                    configuration: configuration, site: site, endpoints: endpoints, logger: logger
                ) { _ in
                    facts.update {
                        $0.isListening = true
                        $0.httpProblem = nil
                    }
                }
                // Not the server itself: it holds the facts, which would then hold each other for ever.
                let traffic = server.trafficReader
                let (apps, limit) = (apps, http.drainTimeout)
                facts.update {
                    $0.traffic = { [weak drain] in
                        var now = traffic()
                        // What apps answer for other nodes gets as much time as this node's own visitors.
                        if let time = drain?.timeOutOfService, time < limit { now.requestsInFlight += apps.guests() }
                        return now
                    }
                }
                drain.server = server
                return try await server.run()
            } catch let error as BindError {
                let problem = "\(error)"
                if facts.now.httpProblem == nil { logger.error("\(problem)") }
                facts.update {
                    $0.isListening = false
                    $0.httpProblem = problem
                }
                guard await rests() else { return }
            }
        }
    }

    /// Waits a while; false if the daemon is stopping.
    private func rests() async -> Bool {
        do {
            try await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.pause) }
            return true
        } catch {
            return false
        }
    }
}

extension HTTPServer.Configuration {
    /// How much visitors may ask of the node, as the settings say.
    fileprivate mutating func apply(_ limits: Configuration.HTTP.Limits) {
        (maximumConnections, maximumPerVisitor) = (limits.connections, limits.connectionsPerVisitor)
        (headTimeout, idleTimeout) = (limits.requestTimeout, limits.idleTimeout)
        (writeTimeout, maximumUnread) = (limits.answerTimeout, limits.unread)
        (uploadTimeout, maximumUpload) = (limits.uploadTimeout, UInt64(limits.upload))
    }
}

extension PrivateArea {
    /// What the settings say.
    init(_ area: Configuration.PrivateArea) {
        self.init(path: area.path, users: area.users.mapValues { PasswordHash($0) })
    }
}

/// Has the web server finish with its clients, or lets them stay again; for any thread, and without waiting.
final class DrainSwitch: Sendable {
    /// What it is turned to.
    enum Setting {
        case off
        /// An address has moved: clients come anew when they have what they asked for, however long that takes; whoever
        /// is at another address of this node loses nothing.
        case politely
        /// The node goes out of service: what is not finished in time is ended.
        case bounded
    }

    private struct State {
        var server: HTTPServer?
        var setting = Setting.off
        var boundedSince: ContinuousClock.Instant?
    }

    private let state = Mutex(State())

    /// The server that runs; a new one finds the switch as it is.
    var server: HTTPServer? {
        get { state.withLock { $0.server } }
        set {
            state.withLock {
                $0.server = newValue
                if $0.setting != .off { newValue?.beginDrain(isBounded: $0.setting == .bounded) }
            }
        }
    }

    /// For how long the node has been out of service; nil if it isn't.
    var timeOutOfService: Duration? { state.withLock { $0.boundedSince?.duration(to: .now) } }

    /// Turns it.
    func set(_ setting: Setting) {
        state.withLock {
            $0.setting = setting
            $0.boundedSince = setting == .bounded ? $0.boundedSince ?? .now : nil
            if setting == .off {
                $0.server?.endDrain()
            } else {
                $0.server?.beginDrain(isBounded: setting == .bounded)
            }
        }
    }
}
