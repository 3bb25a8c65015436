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

/// The data's part on every node, which other features find among the jobs. It is idle while no app has a database.
package final class DataJob: HandoverJob {
    /// Whether an app can start in this home, and what it gets.
    package enum Access: Equatable, Sendable {
        case ready(variables: [String: String])
        /// Its database doesn't exist yet, or has no primary. `variables` is nil if they aren't known.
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

    private let context: any FeatureContext
    private let state: LatestValue<DataState>
    private let lanPort: LatestValue<UInt16>
    private let forwarder = PrimaryForwarder()
    private let client = LockedOptional<EngineClient>()
    private let goal = LatestValue<Goal?>(nil)
    private let isLeaving = LatestValue(false)
    private let settings: LatestValue<[Configuration.App]>
    private let operations: DataOperations

    private static let maxHandover = Duration.seconds(40)

    init(_ context: any FeatureContext, state: LatestValue<DataState>) {
        (self.context, self.state) = (context, state)
        lanPort = LatestValue(context.node.view.configuration.databasePort)
        settings = LatestValue(context.node.view.configuration.apps)
        operations = DataOperations(context: context, state: state, client: client)
    }

    /// A graceful stop of the daemon drains the node, but must not move the primary.
    package var stopStage: StopStage { .first }
    package var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.apps) { self.settings.publish($0) },
            SettingsSubscription(to: \.databasePort) { self.lanPort.publish($0) },
        ]
    }
    package var handlers: [OperationHandler] { operations.handlers }

    /// The plan outlives the last app, as the data does.
    package func stateKeys(in configuration: Configuration) -> [String] {
        [DataPlan.key, DataPlan.foundedKey, DataPlan.databasesKey]
    }
    /// The plan names nodes that a blank cluster doesn't have.
    package func restoresState(under key: String) -> Bool { false }

    // MARK: - For other features

    /// Doesn't block.
    package func access(of app: Configuration.App) -> Access {
        guard app.database != .none else { return .ready(variables: [:]) }
        let (place, state) = (DataHome(context).place(of: app), state.value)
        guard place != .elsewhere else { return .elsewhere }
        let variables = state.plan.map { AppDatabase(of: app.name).variables(in: $0) }
        guard let variables, place == .here, state.primary != nil, state.lastCluster?.databases?[app.name] != nil else {
            return .waiting(variables: variables)
        }
        return .ready(variables: variables)
    }

    package func handOver() async {
        isLeaving.publish(true)
        defer { isLeaving.publish(false) }
        let deadline = MonotonicClock.now().advanced(by: Self.maxHandover)
        while hasMovableRole, MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(100)) {}
    }

    /// Whether this node has the primary or the only vote, and another one can take it. A change of the primary counts, too.
    private var hasMovableRole: Bool {
        let state = state.value
        guard let node = context.node.view.node, let cluster = state.lastCluster else { return false }
        guard let primary = state.primary else {
            return state.searchingSince.map { $0.duration(to: MonotonicClock.now()) < .seconds(15) } == true
        }
        let (own, others) = (node.session.node, node.othersInService)
        if primary == own {
            return state.isSwitchingOver || others.contains { cluster.servers[$0]?.isStreaming == true }
        }
        return cluster.placement.copies.count == 2 && cluster.placement.voters.contains(own) && others.contains(primary)
    }

    // MARK: - Reports

    package func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.data] = reporter(view, at: now)?.status
    }

    package func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        reporter(view, at: now)?.conditions ?? []
    }

    private func reporter(_ view: NodeView, at now: Instant) -> DataReporter? {
        let home = DataHome(apps: view.configuration.apps, homes: context.homes.linked)
        guard let node = view.node, !home.apps.isEmpty || !node.records.databaseNames.isEmpty else { return nil }
        return DataReporter(
            node: node, home: home, state: state.value, hasEngines: EngineStore(context: context).newestMajor != nil,
            now: now)
    }

    // MARK: - Running

    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.goal.run(forEach: { $0 }) { await self.pursue($0) } }
            await settings.run(forEach: { $0.contains { $0.database != .none } }) {
                await self.updateGoal(isPolling: $0)
            }
        }
    }

    private func updateGoal(isPolling: Bool) async {
        defer { context.service.setMovableRole(false) }
        guard await context.changes.node(once: { _ in true }) != nil else { return }
        repeat {
            let record = context.node.records.dataPlan
            state.update { $0.adopt(record) }
            let (home, plan) = (DataHome(context), state.value.plan)
            if let plan {
                goal.publish(home.ownApps.isEmpty && home.names(at: .open).isEmpty ? .stop : .run(plan))
            } else {
                goal.publish(home.ownApps.isEmpty ? nil : .found)
            }
            context.service.setMovableRole(hasMovableRole)
        } while isPolling ? await sleepUnlessCancelled(.milliseconds(250)) : false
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
            let runner = DataRunner(
                context: context, plan: plan, credentials: credentials, client: EngineClient(credentials), state: state,
                isLeaving: isLeaving)
            client.value = runner.client
            await runner.run(forwarder: forwarder, lanPort: lanPort)
            client.value = nil
        }
    }
}
