package import Alerting
internal import ClusterState
package import ControlAPI
package import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
package import Settings
package import Wire

/// The data's part on every node, which other features find among the jobs. It is idle while no app has a database or a
/// folder that follows.
package final class DataJob: HandoverJob {
    /// Whether an app can start in this home, and what it gets.
    package enum Access: Equatable, Sendable {
        case ready(variables: [String: String])
        /// Its database or its folder isn't there yet. `variables` is nil if they aren't known.
        case waiting(variables: [String: String]?)
        case elsewhere

        package var variables: [String: String]? {
            switch self {
            case .ready(let variables): variables
            case .waiting(let variables): variables
            case .elsewhere: nil
            }
        }
    }

    /// What the engines should do.
    private enum Goal: Equatable {
        case found
        case run(DataPlan)
        case stop
    }

    /// What is done for an app's folder.
    private enum FolderGoal: Hashable {
        case follow(String)
        case unfollow(String)
    }

    private let services: DataServices
    private let lanPort: LatestValue<UInt16>
    private let forwarder = PrimaryForwarder()
    private let goal = LatestValue<Goal?>(nil)
    private let folderGoals = LatestValue<[FolderGoal]>([])

    /// How long the roles may take to move before the machine goes down, and the folders before the daemon stops.
    static let maxHandover = (machine: Duration.seconds(90), daemon: Duration.seconds(30))

    private var context: any FeatureContext { services.context }
    private var state: LatestValue<DataState> { services.state }

    init(_ services: DataServices) {
        self.services = services
        lanPort = LatestValue(services.context.node.view.configuration.databasePort)
    }

    /// A graceful stop of the daemon drains the node, but must not move the primary.
    package var stopStage: StopStage { .first }
    package var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.apps) { apps in self.services.demand.update { $0.apps = apps } },
            SettingsSubscription(to: \.databasePort) { self.lanPort.publish($0) },
        ]
    }
    package var handlers: [OperationHandler] {
        DataOperations(services: services).handlers + FolderOperations(services: services).handlers
            + MajorUpgrade(services: services).handlers + [EngineWakeup(services: services).handler]
    }

    /// The plan outlives the last app, as the data does.
    package func stateKeys(in configuration: Configuration) -> [String] {
        [DataPlan.key, DataPlan.foundedKey, DataPlan.upgradedKey, DataPlan.databasesKey, DataPlan.foldersKey]
    }
    /// The plan names nodes that a blank cluster doesn't have.
    package func restoresState(under key: String) -> Bool { false }

    // MARK: - For other features

    /// Doesn't block.
    package func access(of app: Configuration.App) -> Access {
        guard app.hasSharedData else { return .ready(variables: [:]) }
        let (place, state) = (DataHome(context).place(of: app), state.value)
        guard place != .elsewhere else { return .elsewhere }
        let variables = app.database == .none ? [:] : state.plan.map { AppDatabase(of: app.name).variables(in: $0) }
        let hasDatabase = state.primary != nil && state.lastCluster?.databases?[app.name] != nil
        guard let variables, place == .here, app.database == .none || hasDatabase,
            app.folder == nil || state.folders[app.name]?.follows == true
        else {
            return .waiting(variables: variables)
        }
        return .ready(variables: variables)
    }

    /// Nil unless the app's folder follows it. Doesn't block.
    package func role(of app: Configuration.App) -> FolderRole? {
        app.folder == nil ? nil : state.value.folders[app.name]?.role
    }

    package func handOver() async { await depart(.machine, within: Self.maxHandover.machine) }

    /// A folder's app is out of reach without this daemon, and the machine may be shutting down.
    package func stop() async {
        if state.value.folders.values.contains(where: { $0.lease != nil }) {
            await depart(.daemon, within: Self.maxHandover.daemon)
        }
    }

    private func depart(_ departure: DataState.Departure, within timeout: Duration) async {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        // It must not take a role back before it goes down.
        state.update { ($0.departure, $0.departureEnd) = (departure, deadline.advanced(by: .seconds(30))) }
        while hasMovableRole, MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(100)) {}
    }

    private var hasMovableRole: Bool {
        context.node.view.node.map {
            state.value.hasMovableRole(on: $0.session.node, others: $0.othersInService, at: MonotonicClock.now())
        } ?? false
    }

    // MARK: - Reports

    package func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.data] = reporter(view, at: now)?.status
    }

    package func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        reporter(view, at: now)?.conditions ?? []
    }

    private func reporter(_ view: NodeView, at now: Instant) -> DataReporter? {
        let (home, state) = (DataHome(context), state.value)
        guard let node = view.node,
            !home.apps.isEmpty || !(node.records.databaseNames + node.records.folderNames + state.volumes).isEmpty
        else { return nil }
        return DataReporter(
            node: node, home: home, state: state, hasEngines: EngineStore(context: context).newestMajor != nil, now: now
        )
    }

    // MARK: - Running

    package func run() async {
        services.streams.serve()
        await withDiscardingTaskGroup { group in
            group.addTask { await self.goal.run(forEach: { $0 }) { await self.pursue($0) } }
            group.addTask { await self.folderGoals.run(forAll: { $0 }) { await self.pursue($0) } }
            await services.demand.run(forEach: { $0 }) { await self.updateGoals(for: $0) }
        }
        context.service.setMovableRole(false)
    }

    private func updateGoals(for demand: EngineDemand) async {
        guard await context.changes.node(once: { _ in true }) != nil else { return }
        var isPolling: Bool
        repeat {
            let isAwake = MonotonicClock.now() < demand.awakeUntil
            isPolling = isAwake || demand.apps.contains(where: \.hasSharedData)
            let (record, home) = (context.node.records.dataPlan, DataHome(context))
            state.update {
                $0.adopt(record)
                $0.runsPostgres = home.needsPostgres || MonotonicClock.now() < demand.postgresUntil
                if MonotonicClock.now() > $0.departureEnd { $0.departure = nil }
            }
            let isUsed = !home.apps(at: .here).isEmpty
            goal.publish(
                state.value.plan.map { isUsed || isAwake || !home.apps(at: .open).isEmpty ? .run($0) : .stop }
                    ?? (isUsed ? .found : nil))
            let local = demand.apps.filter { $0.folder == nil && state.value.folders[$0.name] != nil }
            folderGoals.publish(home.usedFolders.map(FolderGoal.follow) + local.map { .unfollow($0.name) })
            context.service.setMovableRole(isPolling && hasMovableRole)
        } while isPolling ? await sleepUnlessCancelled(.milliseconds(250)) : false
    }

    private func pursue(_ goal: FolderGoal) async {
        switch goal {
        case .follow(let app): await FolderController(app, services: services).run()
        case .unfollow(let app):
            while state.value.folders[app]?.role != nil, (try? await FolderVolume(app: app).call("unfollow")) == nil {
                guard await sleepUnlessCancelled(.seconds(5)) else { return }
            }
            state.update { $0.folders[app] = nil }
        }
    }

    private func pursue(_ goal: Goal) async {
        switch goal {
        case .found: await DataFounder(context: context, state: state).run()
        case .stop:
            var engines = LocalEngines(store: EngineStore(context: context), logger: context.logger)
            while (try? await engines.stop()) == nil, await sleepUnlessCancelled(.seconds(60)) {}
        case .run(let plan):
            guard let credentials = try? DataCredentials(plan) else {
                return context.logger.error("the data engines have no certificate")
            }
            let client = EngineClient(plan, credentials)
            services.client.value = client
            await DataRunner(context: context, plan: plan, credentials: credentials, client: client, state: state)
                .run(forwarder: forwarder, lanPort: lanPort)
            services.client.value = nil
        }
    }
}
