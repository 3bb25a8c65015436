internal import ControlAPI
internal import Dashboard
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform

/// Executes `bramble backup key` and `bramble backup create`, and gives other nodes the apps' state for their backups.
final class BackupJob: Job {
    private let context: any FeatureContext
    private let creator: BackupCreator
    private let keys: RecoveryKeyCommands
    /// The connections of `bramble backup create`.
    private let commands = AsyncStream.makeStream(of: UnixChannel.self)
    let routes: [Route]

    init(_ context: any FeatureContext, creator: BackupCreator) {
        (self.context, self.creator, keys) = (context, creator, RecoveryKeyCommands(context))
        routes = BackupRoutes(creator: creator, events: context.events).all
    }

    var handlers: [OperationHandler] { [OperationHandler(BackupRequest.self) { try await self.keys.respond(to: $0) }] }

    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool {
        guard (try? JSONCoding.decode(BackupFileRequest.self, from: firstLine.utf8)) == .init() else { return false }
        commands.continuation.yield(channel)
        return true
    }

    func run() async {
        context.peers.streams?.setHandler(for: AppStateCollector.service) { [states = creator.states] request, send in
            try await states.respond(to: request, send: send)
        }
        await withDiscardingTaskGroup { group in
            for await channel in commands.stream {
                let session = BackupCommandSession(channel: channel, creator: creator, events: context.events)
                group.addTask { await session.run() }
            }
        }
    }
}
