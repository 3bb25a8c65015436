internal import Alerting
internal import ControlAPI
internal import DNSFailover
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Synchronization
internal import Wire

/// Keeps the names in `[dns]` current while this node is the home's worker, and runs `bramble dns route53` on any node.
/// It is idle without names.
final class DNSJob: Job, DNSNameAccess {
    private let context: any FeatureContext
    private let inputs: LatestValue<DNSInputs>
    private let worker = Mutex<DNSWorker?>(nil)
    private let calls = Mutex<ProviderCallRunner?>(nil)
    private let commands = CommandQueue(
        maxWaiting: 1,
        busyMessage: "Nothing was changed, because this node is busy or is stopping. Try again in a minute.")

    init(_ context: any FeatureContext) {
        self.context = context
        inputs = LatestValue(DNSInputs(context.node.view.configuration, homes: context.homes.linked))
        context.links.onRequest(.dns) { [weak self] home, body in
            guard home.getsCredentials else { return [] }
            return self?.worker.withLock { $0 }?.exchange(body, with: home.id) ?? []
        }
    }

    var stopStage: StopStage { .afterNode }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self) { new in self.inputs.update { $0 = DNSInputs(new, homes: $0.homes) } }]
    }

    var handlers: [OperationHandler] {
        [
            .init(SetUpRoute53Failover.self) { _ in try await self.setRoute53Failover(isOn: true) },
            .init(RemoveRoute53Failover.self) { _ in try await self.setRoute53Failover(isOn: false) },
        ]
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.dns] = view.node.flatMap { DNSReporting.report(view.configuration, $0) }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        view.node.map { DNSReporting.conditions(view.configuration, $0) } ?? []
    }

    func state(ofName name: String, _ view: NodeView) -> (addresses: [String], isProviderFailing: Bool)? {
        guard let node = view.node, let report = DNSReporting.report(view.configuration, node),
            let entry = report.names.first(where: { $0.name == name })
        else { return nil }
        return (entry.addresses, report.conditions?.contains { $0.code == .dnsProvider } == true)
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await stored in self.context.homes.stored.values() {
                    self.inputs.update { $0.homes = stored.linked }
                }
            }
            group.addTask { await self.commands.run() }
            // Not `work`, which would move DNS off a worker that has an older version.
            await inputs.run(forEach: { $0.hasWork ? true : nil }) { _ in await self.workWhileWorker() }
        }
    }

    private func setRoute53Failover(isOn: Bool) async throws -> ControlReply {
        try await commands.submit {
            await Route53Command(inputs: self.inputs.value, view: self.context.node.view).run(isOn: isOn)
        }
    }

    private func workWhileWorker() async {
        await context.changes.whileWorker(\.isWorker) {
            await self.inputs.run(forEach: { $0.hasWork ? $0 : nil }) { inputs in
                let calls = self.calls.withLock { calls in
                    calls = ProviderCallRunner(inputs, after: calls)
                    return calls
                }
                let worker = calls.flatMap { DNSWorker(inputs, calls: $0, self.context) }
                self.worker.withLock { $0 = worker }
                await worker?.run()
                self.worker.withLock { $0 = nil }
            }
        }
        calls.withLock { $0 = nil }
    }
}
