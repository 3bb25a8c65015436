internal import Alerting
internal import AppData
internal import Containers
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import NodeCore
internal import Settings
internal import Wire

/// Runs the health checks, passes the daemon's input to the feature's parts, and reports on the apps.
struct AppJob: AppSupervisor {
    let context: any FeatureContext
    let monitor: AppHealthMonitor
    let services: ServiceHealthMonitor
    let deployer: ProgramDeployer

    /// The last requests still need to know which copies answer.
    var stopStage: StopStage { .afterWebServer }
    var routes: [Route] { AppRoutes.all }

    var handlers: [OperationHandler] {
        let drains = AppDrainHandler(context: context)
        return [
            OperationHandler(DrainApp.self) { try await drains.setDraining(true, app: $0.app, on: $0.node) },
            OperationHandler(ResumeApp.self) { try await drains.setDraining(false, app: $0.app, on: $0.node) },
        ]
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await monitor.run() }
            group.addTask { await services.run() }
            for await update in context.apps.updates {
                switch update {
                case .health(let reports, let node, let address): monitor.receive(reports, of: node, at: address)
                case .nodeRemoved(let node): monitor.removeNode(node)
                case .traffic(let traffic, let node): monitor.receive(traffic, of: node)
                case .programs(let programs, let node): monitor.receive(programs, of: node)
                case .published(let programs): deployer.setPrograms(programs)
                }
            }
        }
    }

    func apply(_ configuration: Configuration) {
        monitor.apply(configuration)
        deployer.setApps(configuration.programs)
        services.apply(configuration)
    }

    func pause(_ app: String, lockTimeout: Duration) async -> (any PausedApp)? {
        await AppPause(app, monitor: monitor, lockTimeout: lockTimeout)
    }

    func statuses(of node: NodeSnapshot, at now: Instant) -> [AppStatus] {
        let containers = context.node.view.configuration.programs.filter(\.container.isEnabled)
        return AppStatusBuilder.statuses(
            monitor.snapshot, of: node, homes: context.homes.linked,
            images: Dictionary(containers.map { ($0.name, $0.container.image) }) { first, _ in first }, at: now)
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        if let apps = view.node.map({ statuses(of: $0, at: now) }), !apps.isEmpty { report.apps = apps }
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        if let node = view.node { page.write(monitor.snapshot, of: node) }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard let node = view.node else { return [] }
        return monitor.snapshot.stoppedApps.map { AppConditions.stopped($0, on: node) }
            + statuses(of: node, at: now).flatMap { app in
                let containers = app.image == nil ? nil : context.jobs.first(ContainerJob.self)
                let awaitsUpload = containers?.awaitsUpload(for: app.name, in: node.records) == true
                let settings = view.configuration.apps.first { $0.name == app.name }
                let access = settings.flatMap { context.jobs.first(DataJob.self)?.access(of: $0) }
                let isRunning = app.upstreams.contains {
                    !$0.node.isEmpty && $0.isNodeUnreachable == nil && $0.isRestarting == nil
                }
                let follows = settings.flatMap { monitor.data?.role(of: $0) } != nil
                return AppConditions(
                    app: app, awaitsUpload: awaitsUpload, isElsewhere: access == .elsewhere,
                    lacksFolder: follows && !isRunning
                ).all
            }
    }
}
