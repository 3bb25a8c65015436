internal import FeatureKit
internal import HTTPCore
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Runs the web server, applies its settings and reports its listeners. A port in use doesn't stop the daemon, but a node
/// without its HTTP port doesn't lead.
final class WebService: Service {
    private let server: HTTPServer
    /// The parts of the server's configuration that never change.
    private let base: HTTPServer.Configuration
    private let applied: Mutex<Sections>
    private let listenerStatus = Mutex(ListenerStatus())
    private let accessLog: AccessLog?
    private let daemonState: DaemonState
    private let drain: DrainSwitch
    private let logger: Logger

    /// The settings that the server uses.
    private struct Sections: Equatable {
        let http: Configuration.HTTP
        let https: Configuration.HTTPS
        let connectorPorts: [UInt16: ConnectorTrust]

        init(_ configuration: Configuration) {
            (http, https) = (configuration.http, configuration.https)
            connectorPorts = Dictionary(configuration.ingress.connectors.map { ($0.port, $0.trust) }) { first, _ in
                first
            }
        }

        func serverConfiguration(from base: HTTPServer.Configuration, _ log: AccessLog?) -> HTTPServer.Configuration {
            var configuration = base
            (configuration.port, configuration.shutdownTimeout) = (http.port, http.drainTimeout)
            configuration.apply(http.limits)
            configuration.connectorPorts = connectorPorts
            (configuration.trustedProxies, configuration.signInProxies) = (http.trustedProxies, http.signInProxies)
            if let log, http.hasAccessLog { configuration.accessLog = { log.add($0) } }
            if https.isEnabled {
                var tls = HTTPServer.HTTPSConfiguration(port: https.port)
                (tls.redirectsHTTP, tls.sendsHSTS) = (https.redirectsHTTP, https.usesHSTS)
                configuration.https = tls
            }
            return configuration
        }
    }

    init(
        _ configuration: Configuration, certificates: ServerCertificateStore = ServerCertificateStore(),
        accessLog: AccessLog? = nil, site: ServedSite, endpoints: NodeEndpoints, daemonState: DaemonState,
        drain: DrainSwitch = DrainSwitch(), privatePages: PrivatePages = PrivatePages(),
        apps: AppRegistry = AppRegistry(), logger: Logger
    ) {
        var base = HTTPServer.Configuration()
        (base.addresses, base.certificates) = (configuration.http.addresses, certificates)
        (base.privatePages, base.apps, base.visits) = (privatePages, apps, daemonState.visits)
        let sections = Sections(configuration)
        server = HTTPServer(
            configuration: sections.serverConfiguration(from: base, accessLog), site: site, endpoints: endpoints,
            logger: logger)
        applied = Mutex(sections)
        (self.base, self.accessLog, self.daemonState) = (base, accessLog, daemonState)
        (self.drain, self.logger) = (drain, logger)
    }

    func run() async throws {
        // Both references would otherwise form retain cycles.
        defer {
            daemonState.update { ($0.readTraffic, $0.readResponseCounts) = (nil, nil) }
            drain.server = nil
        }
        daemonState.update {
            $0.readTraffic = { self.traffic }
            $0.readResponseCounts = { self.server.responseCounts }
        }
        drain.server = server
        try await server.run { self.publish($0) }
    }

    /// Serves a connected socket with the requests of a linked home. Returns false if the server isn't running.
    func serveLinkedHome(on socket: Int32) -> Bool { server.serveLinkedHome(on: socket) }

    /// Serves a connected socket with the requests that a peer relays. Returns false if the server isn't running.
    func serveRelayingPeer(on socket: Int32) -> Bool { server.serveRelayingPeer(on: socket) }

    private var traffic: HTTPServer.TrafficStatistics {
        var statistics = server.traffic
        // App requests proxied from other nodes get the same drain timeout as this node's own clients.
        if let time = drain.timeOutOfService, time < applied.withLock({ $0.http.drainTimeout }) {
            statistics.requestsInFlight += base.apps.inboundTunnelCount()
        }
        // A drain isn't finished while a tunnel's connector may still bring requests.
        if drain.timeOutOfService != nil { statistics.requestsInFlight += daemonState.connectors?.runningCount ?? 0 }
        return statistics
    }

    /// Records the listeners and their problems in `DaemonState`, and logs what is new.
    private func publish(_ status: ListenerStatus) {
        guard !status.isChangingHTTPPort else { return daemonState.update { $0.httpListener = .changingPort } }
        let previous = listenerStatus.withLock { previous in
            defer { previous = status }
            return previous
        }
        let (httpProblem, httpsProblem) = (Self.httpProblem(status.http), Self.httpsProblem(status.https))
        let now = MonotonicClock.now()
        daemonState.update {
            ($0.httpProblem, $0.httpsProblem) = (httpProblem, httpsProblem)
            // A serving node keeps its addresses while the change may be undone. One that is catching up undoes nothing.
            let deadline =
                $0.wrongPortDeadline ?? now.advanced(by: $0.node?.isServing == true ? Node.settlingPeriod : .zero)
            $0.wrongPortDeadline = httpProblem != nil && status.http.number != nil ? deadline : nil
            if let port = status.http.number, port != previous.http.number {
                $0.httpListener = .open(port: port, since: now)
            }
        }
        if let httpProblem, status.http != previous.http { logger.error("\(httpProblem)") }
        if let httpsProblem, status.https != previous.https { logger.warning("\(httpsProblem)") }
        if let port = status.https.number, port != previous.https.number { logger.notice("HTTPS is on port \(port)") }
    }

    private static func httpProblem(_ http: ListenerStatus.Port) -> String? {
        guard let error = http.error else { return nil }
        return "\(error)" + (http.number.map { " Until then, the site stays on port \($0)." } ?? "")
    }

    private static func httpsProblem(_ https: ListenerStatus.Port) -> String? {
        guard let port = https.error?.address.port else { return nil }
        let cause = "because port \(port) can't be used: another program has it, or Bramble may not listen there."
        let advice = "Stop the other program, or set a different port under [https]."
        return https.number.map { "HTTPS stays on port \($0), \(cause) \(advice)" }
            ?? "There is no HTTPS, \(cause) The site still works over HTTP. \(advice)"
    }
}

extension WebService: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self) { await self.apply(Sections($0)) }]
    }

    /// Returns when the server uses the settings, and `DaemonState` has the result of binding their ports.
    private func apply(_ sections: Sections) async {
        let isNew = applied.withLock { applied in
            defer { applied = sections }
            return applied != sections
        }
        if isNew { await server.reconfigure(sections.serverConfiguration(from: base, accessLog)) }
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
        [
            SettingsSubscription(to: \.self, isUrgent: true) {
                self.setAreas($0.protect.map { PrivateArea($0) }, closedPaths: $0.closedPaths)
            }
        ]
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
