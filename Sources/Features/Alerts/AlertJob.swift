internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Outside
internal import ServiceLifecycle
internal import Settings

/// Sends alerts and heartbeats while this node is the sender, and test messages on any node. It is idle without
/// `[[alert]]` and `heartbeat`.
final class AlertService: Service, SettingsSubscriber {
    private typealias Test = (name: String?, respond: @Sendable (ControlReply) -> Void)

    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    private let settings: LatestValue<Configuration.Alerts>
    /// The waiting tests, which run one at a time.
    private let tests = AsyncStream.makeStream(of: Test.self, bufferingPolicy: .bufferingOldest(2))

    init(daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
        settings = LatestValue(daemonState.snapshot.configuration.alerts)
    }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.alerts) { self.settings.publish($0) }] }

    /// Queues a test of one target, or of all and the heartbeat. Doesn't block.
    func test(_ name: String?, respond: @escaping @Sendable (ControlReply) -> Void) {
        if case .enqueued = tests.continuation.yield((name, respond)) { return }
        respond(.failure("No test was sent, because this node is busy or is stopping. Try again in a minute."))
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask {
                    for await test in self.tests.stream { test.respond(await self.sendTest(to: test.name)) }
                }
                await self.settings.run(forEach: { $0.isEnabled ? true : nil }) { _ in await self.sendWhileSender() }
            }
        }
    }

    private func sendWhileSender() async {
        await WorkerRole(daemonState: daemonState, mailbox: mailbox).whileWorker(\.sendsAlerts) {
            await self.settings.run(forEach: { $0.isEnabled ? $0.delay : nil }) { delay in
                var sender = AlertSender(
                    delay: delay, client: Self.makeClient(), daemonState: self.daemonState, mailbox: self.mailbox,
                    logger: self.logger)
                await sender.run()
            }
        }
        // A target that is added later under an old name knows nothing.
        guard !settings.value.isEnabled, daemonState.worker.value.sendsAlerts else { return }
        mailbox.post(.updateRecords { AlertLedger().write(changesSince: AlertLedger($0.records), to: &$0) })
    }

    private func sendTest(to name: String?) async -> ControlReply {
        let snapshot = daemonState.snapshot
        let (targets, client) = (AlertTargets(snapshot), Self.makeClient())
        let selected = targets.statuses.filter { name == nil || $0.name == name }
        guard !selected.isEmpty else {
            let subject = name == nil ? "no alert yet" : "no alert with this name"
            return .failure("No test was sent, because there is \(subject). `bramble alert add` makes one.")
        }
        let message = AlertMessage([], home: daemonState.homeLinks.homes?.alertName)
        let heartbeat = snapshot.configuration.alerts.heartbeat
        let alerts = await NodeRPC.map(selected) { status in
            var result = status
            if let target = targets.used.first(where: { $0.name == status.name }) {
                result.problem = await client.send(message, to: target)?.reason
            } else if status.isElsewhere == nil {
                result.problem = await client.ping(heartbeat)?.reason
            }
            return result
        }
        return TestAlert.reply(AlertTestResult(alerts: alerts))
    }

    private static func makeClient() -> AlertClient { AlertClient(http: OutsideHTTPClient.forDaemon()) }
}
