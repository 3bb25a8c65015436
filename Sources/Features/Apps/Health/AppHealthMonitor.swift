internal import AppData
internal import Balancing
internal import ClusterState
internal import Containers
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import Synchronization
internal import Wire

/// Runs periodic health checks on this node's app instances, and reports the results to the proxy and the other nodes.
final class AppHealthMonitor: Sendable {
    let context: any FeatureContext
    /// The proxy's routing table.
    let registry: AppRegistry
    let node: NodeID
    let data: DataJob?
    let state = Mutex(AppHealthState())
    /// It has its own lock, so that a report never waits while the routing table is rebuilt.
    private let published = Mutex(AppsSnapshot())
    private let configurationChanges = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// The health check interval. It is shorter for an unhealthy app, whose clients are waiting.
    private static let checkInterval = (healthy: Duration.seconds(1), unhealthy: Duration.milliseconds(250))
    /// How long after its start a node may lack the reports of the others, which repeat them each second.
    private static let reportDelay = Duration.seconds(2)

    /// Creates the monitor, and puts the apps' routes into the registry.
    init(_ context: any FeatureContext) {
        let apps = context.apps
        (self.context, registry, node) = (context, apps.registry, apps.startup.node)
        data = context.jobs.first(DataJob.self)
        state.withLock { $0.drainedApps = apps.startup.drainedApps }
        registry.setAwaitingReports(true)
        apply(context.node.view.configuration)
    }

    /// The state of the apps after the last check.
    var snapshot: AppsSnapshot { published.withLock { $0 } }

    /// Replaces the monitored apps with those of `configuration`. Other changes don't interrupt the checks.
    func apply(_ configuration: Configuration) {
        guard !state.withLock({ $0.hasSameChecks(as: configuration) }) else { return }
        let configuredApps = configuration.programs
        state.withLock { state in
            state.configuration = configuration
            state.rebuildChecks()
            registry.setRoutes(state.apps.map { AppRoute($0) })
            state.reports = state.reports.filter { name, _ in configuredApps.contains { $0.name == name } }
        }
        configurationChanges.continuation.yield()
    }

    /// Replaces the health reports of another node, whose peer port is at `address`.
    func receive(_ reports: [UpstreamReport], of node: NodeID, at address: SocketAddress) {
        registry.recordReports(reports, of: node, at: address, MonotonicClock.now())
    }

    /// Removes the upstreams and programs of a node that is no longer reachable.
    func removeNode(_ node: NodeID) {
        registry.markUnreachable(node)
        state.withLock { state in
            guard let programs = state.programs.removeValue(forKey: node) else { return }
            state.silentPrograms[node] = (programs, MonotonicClock.now())
        }
    }

    /// Records another node's app traffic of the last hour.
    func receive(_ traffic: [UpstreamTraffic], of node: NodeID) {
        state.withLock { $0.traffic.receive(traffic, from: node, at: MonotonicClock.now()) }
    }

    /// Records the programs that another node runs.
    func receive(_ programs: [ProgramReport], of node: NodeID) {
        state.withLock { $0.programs[node] = programs }
        sendPrograms()
    }

    /// Drains or resumes an app on this node. Without a record, the state in the node's own file stays in effect.
    private func applyDrain(_ key: RecordKey<AppDrain>, _ drain: AppDrain?) {
        // The node's ID changes while the daemon runs if another node turns out to have the same one.
        guard let app = key.app(on: context.node.view.node?.session.node ?? node), let drain else { return }
        if state.withLock({ $0.drainedApps.contains(app) }) != drain.isDrained {
            (drain.isDrained ? AppEvent.drained : .resumed).record(app: app, in: context)
        }
        state.withLock { state in
            if drain.isDrained { state.drainedApps.insert(app) } else { state.drainedApps.remove(app) }
        }
        context.apps.recheck(app)
    }

    /// Runs until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { for await name in self.context.apps.rechecks { await self.checkHealth(of: name) } }
            group.addTask {
                _ = await self.context.changes.node(once: { _ in true })
                _ = await sleepUnlessCancelled(Self.reportDelay)
                self.registry.setAwaitingReports(false)
            }
            group.addTask {
                var drains = RecordSubscription<AppDrain>()
                await self.context.changes.observeRecords {
                    for (key, drain) in drains.changes(in: $0) { self.applyDrain(key, drain) }
                }
            }
            var monitorTask: Task<Void, Never>?
            for await _ in configurationChanges.stream {
                monitorTask?.cancel()
                monitorTask = Task { await self.monitorApps() }
            }
            monitorTask?.cancel()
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
            if !updates.isEmpty { context.apps.report(traffic: updates) }
            published.withLock { $0.totals = totals }
            try? await Task.sleep(for: AppStatistics.updateInterval)
        }
    }

    /// Runs one health check and reports its result. Returns false only if the check failed.
    @discardableResult
    private func checkHealth(of name: String) async -> Bool {
        let leasedAddress = context.apps.leasedAddress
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
        let role = data?.role(of: app)
        var problem: UpstreamProblem? =
            role == .standby ? .standby : role == .moving ? .starting : lastBeforePause?.problem
        if role?.isOwner != false, lastBeforePause == nil { problem = await Self.run(&check, of: app) }
        guard !Task.isCancelled, role == data?.role(of: app) else { return Task.isCancelled }
        let isDrained = state.withLock { [check] state in
            if state.checks[name] == storedCheck { state.checks[name] = check }
            if problem != nil {
                state.healthySince[name] = nil
            } else if state.healthySince[name] == nil {
                state.healthySince[name] = startedAt
            }
            return state.drainedApps.contains(name) || state.updatingApps.contains(name)
        }
        if case .owner(let since) = role,
            state.withLock({ $0.isStarting(app, ownedSince: since, isHealthy: problem == nil, at: startedAt) })
        {
            problem = .starting
        }
        let report = UpstreamReport(
            app: name, problem: problem, isDraining: isDrained || context.node.view.node?.isDraining ?? false,
            load: UInt16(clamping: registry.inFlightCount(of: name)))
        let previous = state.withLock { state in
            defer { state.reports[name] = report }
            if problem == nil { state.everHealthy.insert(name) }
            if problem?.isPlanned == true { state.everHealthy.remove(name) }
            return state.reports[name]
        }
        registry.recordHealthCheck(report, since: startedAt, at: MonotonicClock.now())
        if previous?.problem != problem, problem?.isPlanned != true { logHealthChange(report, of: app) }
        // An app that is starting or being updated hasn't failed.
        if let previous, !report.isDraining, (previous.problem == nil) != (problem == nil),
            (problem ?? previous.problem)?.isPlanned != true
        {
            (problem == nil ? AppEvent.up : .down).record(app: name, in: context)
        }
        reportStatus()
        return problem == nil || problem == .standby
    }

    private static func run(_ check: inout UpstreamHealthCheck, of app: Configuration.App) async -> UpstreamProblem? {
        guard app.container.isEnabled, let sockets = ContainerSockets(of: app.name) else { return await check.run() }
        guard sockets.isListening else { return .connectionRefused }
        return app.healthCheckPath.isEmpty ? nil : await check.run()
    }

    private func logHealthChange(_ report: UpstreamReport, of app: Configuration.App) {
        guard let problem = report.problem else {
            return context.logger.notice("the app \(app.name) answers on this node")
        }
        let reason = problem.message(for: app.container.isEnabled ? nil : app.port)
        context.logger.warning("the app \(app.name) gets no requests on this node: \(reason)")
    }

    /// Updates `snapshot`, and sends the latest health reports to the node thread.
    func reportStatus() {
        let (reports, everHealthy, programs) = state.withLock { state in
            (state.reports.values.sorted { $0.app < $1.app }, state.everHealthy, state.programs)
        }
        let statuses = registry.statuses
        let stopped = reports.filter { $0.problem != nil && everHealthy.contains($0.app) }.map(\.app)
        published.withLock { ($0.statuses, $0.programs, $0.stoppedApps) = (statuses, programs, stopped) }
        context.apps.report(health: reports)
    }
}

extension UpstreamProblem {
    /// Whether the copy isn't meant to answer now.
    var isPlanned: Bool { self == .standby || self == .starting }

    /// The text for the owner. `port` is nil for a container, whose port outside means nothing to them.
    func message(for port: UInt16?) -> String {
        port == nil && self == .connectionRefused
            ? "its container isn't running, or doesn't listen on its port" : appMessage(port: port ?? 0)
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
        // Requests wait while the only copy moves.
        if app.folder != nil { queueTimeout = max(queueTimeout, app.startTimeout) }
        (maxInFlight, backups, routes) = (app.maxConcurrentRequests ?? .max, app.allBackups, app.routes)
    }
}
