internal import Balancing
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Releases
internal import ReverseProxy
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Runs periodic health checks on this node's app instances, and reports the results to the proxy and the other nodes.
final class AppHealthMonitor: Service {
    /// An update from the node thread, queued so that the node thread never waits for a lock.
    private enum Event: Sendable {
        case healthReports([UpstreamReport], of: NodeID, at: SocketAddress)
        case nodeRemoved(NodeID)
        case traffic([UpstreamTraffic], of: NodeID)
        case programs([ProgramReport], of: NodeID)
    }

    /// The proxy's routing table.
    let registry: AppRegistry
    let node: NodeID
    let daemonState: DaemonState
    let mailbox: Mailbox
    private let logger: Logger
    let state = Mutex(AppHealthState())
    /// The names of apps to check at once, ahead of their next periodic check.
    private let recheckRequests: AsyncStream<String>
    let recheckContinuation: AsyncStream<String>.Continuation
    private let events: AsyncStream<Event>
    private let eventContinuation: AsyncStream<Event>.Continuation
    private let configurationChanges: AsyncStream<Void>
    private let changeContinuation: AsyncStream<Void>.Continuation

    /// The health check interval. It is shorter for an unhealthy app, whose clients are waiting.
    private static let checkInterval = (healthy: Duration.seconds(1), unhealthy: Duration.milliseconds(250))

    /// - Parameter drained: The apps that were drained on this node when the daemon last ran.
    init(
        _ configuration: Configuration, node: NodeID, drained: Set<String>, daemonState: DaemonState,
        mailbox: Mailbox, logger: Logger
    ) {
        let (recheckRequests, recheckContinuation) = AsyncStream.makeStream(
            of: String.self, bufferingPolicy: .bufferingNewest(16))
        (events, eventContinuation) = AsyncStream.makeStream(of: Event.self)
        (configurationChanges, changeContinuation) = AsyncStream.makeStream(
            of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let failureLogger = AppFailureLogger(logger)
        registry = AppRegistry(localNode: node) {
            recheckContinuation.yield($0)
        } onRequestFailure: {
            failureLogger.log($1, of: $0)
        }
        (self.recheckRequests, self.daemonState, self.mailbox, self.logger) = (
            recheckRequests, daemonState, mailbox, logger
        )
        (self.recheckContinuation, self.node) = (recheckContinuation, node)
        state.withLock { $0.drainedApps = drained }
        apply(configuration)
    }

    /// Replaces the monitored apps with those of `configuration`. Other changes don't interrupt the checks.
    func apply(_ configuration: Configuration) {
        guard !state.withLock({ $0.hasSameChecks(as: configuration) }) else { return }
        let configuredApps = configuration.apps
        state.withLock { state in
            state.configuration = configuration
            state.rebuildChecks()
            registry.setRoutes(state.apps.map { AppRoute($0) })
            state.reports = state.reports.filter { name, _ in configuredApps.contains { $0.name == name } }
        }
        changeContinuation.yield()
    }

    /// Replaces the health reports of another node, whose peer port is at `address`.
    ///
    /// The update is only queued: the caller is the node thread, which must not wait while an event loop picks an
    /// upstream.
    func receive(_ reports: [UpstreamReport], of node: NodeID, at address: SocketAddress) {
        eventContinuation.yield(.healthReports(reports, of: node, at: address))
    }

    /// Removes the upstreams and programs of a node that is no longer reachable.
    func removeNode(_ node: NodeID) { eventContinuation.yield(.nodeRemoved(node)) }

    /// Records another node's app traffic of the last hour.
    func receive(_ traffic: [UpstreamTraffic], of node: NodeID) { eventContinuation.yield(.traffic(traffic, of: node)) }

    /// Records the programs that another node runs.
    func receive(_ programs: [ProgramReport], of node: NodeID) {
        eventContinuation.yield(.programs(programs, of: node))
    }

    private func handle(_ event: Event) {
        switch event {
        case .healthReports(let reports, let node, let address):
            registry.recordReports(reports, of: node, at: address, MonotonicClock.now())
        case .nodeRemoved(let node):
            registry.markUnreachable(node)
            state.withLock { state in
                guard let programs = state.programs.removeValue(forKey: node) else { return }
                state.silentPrograms[node] = (programs, MonotonicClock.now())
            }
        case .programs(let programs, let node):
            state.withLock { $0.programs[node] = programs }
            sendPrograms()
        case .traffic(let traffic, let node):
            state.withLock { $0.traffic.receive(traffic, from: node, at: MonotonicClock.now()) }
        }
    }

    /// Drains or resumes an app on this node. Without a record, the state in the node's own file stays in effect.
    private func applyDrain(_ key: RecordKey<AppDrain>, _ drain: AppDrain?) {
        // The node's ID changes while the daemon runs if another node turns out to have the same one.
        guard let app = key.app(on: daemonState.snapshot.node?.session.node ?? node), let drain else { return }
        if state.withLock({ $0.drainedApps.contains(app) }) != drain.isDrained {
            (drain.isDrained ? AppEvent.drained : .resumed).record(app: app, in: daemonState)
        }
        state.withLock { state in
            if drain.isDrained { state.drainedApps.insert(app) } else { state.drainedApps.remove(app) }
        }
        recheckContinuation.yield(app)
    }

    func run() async throws {
        let (recheckRequests, events, configurationChanges) = (recheckRequests, events, configurationChanges)
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await name in recheckRequests { await self.checkHealth(of: name) } }
                group.addTask { for await event in events { self.handle(event) } }
                group.addTask { await self.daemonState.recordFeed.subscribe(to: AppDrain.self, self.applyDrain) }
                var monitorTask: Task<Void, Never>?
                for await _ in configurationChanges {
                    monitorTask?.cancel()
                    monitorTask = Task { await self.monitorApps() }
                }
                monitorTask?.cancel()
                group.cancelAll()
            }
        }
    }

    /// Checks all apps until cancelled, each in its own task so that a hanging app does not delay the others.
    private func monitorApps() async {
        let names = state.withLock { $0.apps.map(\.name) }
        reportStatus()
        await withDiscardingTaskGroup { group in
            if !names.isEmpty { group.addTask { await self.collectStatistics() } }
            for name in names {
                group.addTask {
                    while !Task.isCancelled {
                        let isHealthy = await self.checkHealth(of: name)
                        try? await Task.sleep(
                            for: isHealthy ? Self.checkInterval.healthy : Self.checkInterval.unhealthy)
                    }
                }
            }
        }
    }

    /// Periodically adds up the proxy's traffic counters, and sends them to the other nodes, until cancelled.
    private func collectStatistics() async {
        while !Task.isCancelled {
            let readings = registry.takeReadings()
            let (updates, totals) = state.withLock {
                ($0.traffic.update(with: readings, MonotonicClock.now()), $0.traffic.totals)
            }
            if !updates.isEmpty { mailbox.post(.trafficReports(updates)) }
            daemonState.update { $0.apps.totals = totals }
            try? await Task.sleep(for: AppStatistics.updateInterval)
        }
    }

    /// Runs one health check and reports its result. Returns false only if the check failed.
    @discardableResult
    private func checkHealth(of name: String) async -> Bool {
        let leasedAddress = daemonState.snapshot.leasedAddress
        let (app, storedCheck) = state.withLock { state in
            if let leasedAddress, leasedAddress != state.leasedAddress {
                state.leasedAddress = leasedAddress
                state.rebuildChecks()
            }
            return (state.apps.first { $0.name == name }, state.checks[name])
        }
        guard let app, var check = storedCheck else { return true }
        let startedAt = MonotonicClock.now()
        let lastBeforePause = state.withLock { $0.pausedApps.contains(name) ? $0.reports[name] : nil }
        let problem = if let lastBeforePause { lastBeforePause.problem } else { await check.run() }
        guard !Task.isCancelled else { return true }
        let isDrained = state.withLock { [check] state in
            if state.checks[name] == storedCheck { state.checks[name] = check }
            if problem != nil {
                state.healthySince[name] = nil
            } else if state.healthySince[name] == nil {
                state.healthySince[name] = startedAt
            }
            return state.drainedApps.contains(name) || state.updatingApps.contains(name)
        }
        let report = UpstreamReport(
            app: name, problem: problem, isDraining: isDrained || daemonState.snapshot.node?.isDraining ?? false,
            load: UInt16(clamping: registry.inFlightCount(of: name)))
        let previous = state.withLock { state in
            defer { state.reports[name] = report }
            if problem == nil { state.everHealthy.insert(name) }
            return state.reports[name]
        }
        registry.recordHealthCheck(report, since: startedAt, at: MonotonicClock.now())
        if previous?.problem != problem { logHealthChange(report, of: app) }
        // An app that is starting or being updated hasn't failed.
        if let previous, !report.isDraining, (previous.problem == nil) != (problem == nil) {
            (problem == nil ? AppEvent.up : .down).record(app: name, in: daemonState)
        }
        reportStatus()
        return problem == nil
    }

    private func logHealthChange(_ report: UpstreamReport, of app: Configuration.App) {
        guard let problem = report.problem else {
            return logger.notice("the app \(app.name) answers on this node")
        }
        logger.warning("the app \(app.name) gets no requests on this node: \(problem.appMessage(port: app.port))")
    }

    /// Sends the latest health reports to the node thread and updates the daemon state.
    func reportStatus() {
        let (reports, everHealthy) = state.withLock { state in
            (state.reports.values.sorted { $0.app < $1.app }, state.everHealthy)
        }
        mailbox.post(.appReports(reports))
        let statuses = registry.statuses
        let programs = state.withLock(\.programs)
        let stopped = reports.filter { $0.problem != nil && everHealthy.contains($0.app) }.map(\.app)
        daemonState.update {
            ($0.apps.statuses, $0.apps.programs) = (statuses, programs)
            $0.apps.stoppedApps = stopped
        }
    }
}

extension AppRoute {
    /// Creates the route for a configured app.
    init(_ app: Configuration.App) {
        self.init(
            name: app.name, path: app.path.isEmpty ? nil : app.path, hosts: Set(app.hosts.map(\.description)),
            port: app.port)
        (stripsPrefix, policy, connectTimeout) = (app.stripsPrefix, app.balancingPolicy, app.connectTimeout)
        (queueTimeout, responseTimeout, idleTimeout) = (app.queueTimeout, app.responseTimeout, app.idleTimeout)
        (maxInFlight, backups, routes) = (app.maxConcurrentRequests ?? .max, app.backups, app.routes)
    }
}

extension AppHealthMonitor: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        // The cluster's host names come from several sections.
        [SettingsSubscription(to: \.self) { self.apply($0) }]
    }
}
