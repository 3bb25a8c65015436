internal import ControlAPI
internal import FeatureKit
internal import Homes
internal import ServiceLifecycle
internal import Settings
internal import Synchronization

/// Keeps the names in `[dns]` current while this node is the home's worker, and runs `bramble dns route53` on any node.
/// It is idle without names.
final class DNSService: Service, SettingsSubscriber {
    private typealias Command = (isOn: Bool, respond: @Sendable (ControlReply) -> Void)

    private let context: DNSWorker.Context
    private let inputs: LatestValue<DNSInputs>
    private let worker = Mutex<DNSWorker?>(nil)
    private let calls = Mutex<ProviderCallRunner?>(nil)
    /// The waiting commands, which run one at a time.
    private let commands = AsyncStream.makeStream(of: Command.self, bufferingPolicy: .bufferingOldest(1))

    init(_ context: DNSWorker.Context) {
        self.context = context
        let links = context.daemonState.homeLinks
        inputs = LatestValue(DNSInputs(context.daemonState.snapshot.configuration, homes: links.homes))
        links.onRequest(.dns) { [weak self] home, body in
            guard home.getsCredentials else { return [] }
            return self?.worker.withLock { $0 }?.exchange(body, with: home.id) ?? []
        }
    }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self) { new in self.inputs.update { $0 = DNSInputs(new, homes: $0.homes) } }]
    }

    /// Queues a request to set up or remove Route 53's own failover. Doesn't block.
    func setRoute53Failover(isOn: Bool, respond: @escaping @Sendable (ControlReply) -> Void) {
        if case .enqueued = commands.continuation.yield((isOn, respond)) { return }
        respond(.failure("Nothing was changed, because this node is busy or is stopping. Try again in a minute."))
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask {
                    for await stored in self.context.daemonState.homeLinks.stored.values() {
                        self.inputs.update { $0.homes = stored.linked }
                    }
                }
                group.addTask {
                    for await command in self.commands.stream {
                        let route53 = Route53Command(inputs: self.inputs.value, daemonState: self.context.daemonState)
                        command.respond(await route53.run(isOn: command.isOn))
                    }
                }
                await self.inputs.run(forEach: { $0.hasWork ? true : nil }) { _ in await self.workWhileWorker() }
            }
        }
    }

    private func workWhileWorker() async {
        await WorkerRole(daemonState: context.daemonState, mailbox: context.mailbox).whileWorker {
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
