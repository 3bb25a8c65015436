internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Outside
internal import Settings
internal import Wire

/// Sends alerts and heartbeats while this node is the sender, and test messages on any node. It is idle without
/// `[[alert]]` and `heartbeat`.
final class AlertJob: Job {
    private let context: any FeatureContext
    private let settings: LatestValue<Configuration>
    /// A random ID for the test that runs, and for each that waits.
    private let tests = LatestValue([UInt64]())

    private static let maxTests = 3

    init(_ context: any FeatureContext) {
        (self.context, settings) = (context, LatestValue(context.node.view.configuration))
    }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { self.settings.publish($0) }] }

    var stopStage: StopStage { .afterNode }

    var handlers: [OperationHandler] { [OperationHandler(TestAlert.self) { try await self.test($0.name) }] }

    func run() async {
        await settings.run(forEach: { $0.alerts.isEnabled ? true : nil }) { _ in await self.sendWhileSender() }
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.alertTarget: configuration.alerts.targets.map(\.name)]
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let statuses = AlertTargets(view).statuses
        report[.alerts] = statuses.isEmpty ? nil : statuses
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] { AlertTargets(view).conditions }

    private func sendWhileSender() async {
        await context.changes.whileWorker(\.sendsAlerts) {
            await self.settings.run(forEach: { $0.alerts.isEnabled ? $0.alertDelay : nil }) { delay in
                var sender = AlertSender(delay: delay, client: Self.makeClient(), context: self.context)
                await sender.run()
            }
        }
        // A target that is added later under an old name knows nothing.
        guard !settings.value.alerts.isEnabled, context.changes.worker.sendsAlerts else { return }
        context.changes.post { AlertLedger().write(changesSince: AlertLedger($0.records), to: &$0) }
    }

    /// Tests one target, or all and the heartbeat. Tests run one at a time.
    private func test(_ name: String?) async throws(Refusal) -> AlertTestResult {
        let id = UInt64.random(in: 0 ... .max)
        tests.update { if $0.count < Self.maxTests { $0.append(id) } }
        defer { tests.update { $0.removeAll { $0 == id } } }
        if tests.value.contains(id) {
            for await queue in tests.values() where queue.first == id { return try await sendTest(to: name) }
        }
        throw Refusal("No test was sent, because this node is busy or is stopping. Try again in a minute.")
    }

    private func sendTest(to name: String?) async throws(Refusal) -> AlertTestResult {
        let view = context.node.view
        let (targets, client) = (AlertTargets(view), Self.makeClient())
        let selected = targets.statuses.filter { name == nil || $0.name == name }
        guard !selected.isEmpty else {
            let subject = name == nil ? "no alert yet" : "no alert with this name"
            throw Refusal("No test was sent, because there is \(subject). `bramble alert add` makes one.")
        }
        let message = AlertMessage([], home: context.homes.linked?.alertName)
        let heartbeat = view.configuration.alerts.heartbeat
        let alerts = await selected.concurrentMap(limit: selected.count) { status in
            var result = status
            if let target = targets.used.first(where: { $0.name == status.name }) {
                result.problem = await client.send(message, to: target)?.reason
            } else if status.isElsewhere == nil {
                result.problem = await client.ping(heartbeat)?.reason
            }
            return result
        }
        return AlertTestResult(alerts: alerts)
    }

    private static func makeClient() -> AlertClient { AlertClient(http: OutsideHTTPClient.forDaemon()) }
}
