internal import ControlAPI
internal import Exchange
internal import FeatureKit

/// Executes `bramble backup key` and `bramble backup create`, and gives other nodes the apps' state for their backups.
final class BackupJob: Job {
    private let context: JobContext
    private let keys: RecoveryKeyCommands

    init(_ context: JobContext) {
        self.context = context
        keys = RecoveryKeyCommands(settings: context.settings, daemonState: context.daemonState)
    }

    var handlers: [OperationHandler] { [OperationHandler(BackupRequest.self) { await self.keys.respond(to: $0) }] }

    func run() async {
        let (creator, events) = (context.backups, context.daemonState.events)
        let streams = context.daemonState.exchange.value?.streams
        streams?.setHandler(for: AppStateCollector.service) { [states = creator.states] request, send in
            try await states.respond(to: request, send: send)
        }
        await withDiscardingTaskGroup { group in
            for await channel in creator.commands.stream {
                group.addTask { await BackupCommandSession(channel: channel, creator: creator, events: events).run() }
            }
        }
    }
}
