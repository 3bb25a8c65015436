internal import ControlAPI

/// Runs slow commands one at a time, and refuses more than a few waiting ones.
package struct CommandQueue: Sendable {
    private typealias Command = @Sendable () async -> Void

    private let commands: (stream: AsyncStream<Command>, continuation: AsyncStream<Command>.Continuation)
    private let busyMessage: String

    package init(maxWaiting: Int, busyMessage: String) {
        commands = AsyncStream.makeStream(of: Command.self, bufferingPolicy: .bufferingOldest(maxWaiting))
        self.busyMessage = busyMessage
    }

    /// Executes the commands until the task is cancelled.
    package func run() async { for await command in commands.stream { await command() } }

    /// Queues a command, and returns its result. Cancellation ends the wait, but not the command.
    package func submit<Value: Sendable>(_ body: @escaping @Sendable () async -> Value) async throws -> Value {
        let (results, result) = AsyncStream.makeStream(of: Value.self)
        let command: Command = {
            let value = await body()
            if Task.isCancelled { result.finish() } else { result.yield(value) }
        }
        guard case .enqueued = commands.continuation.yield(command) else { throw Refusal(busyMessage) }
        for await value in results { return value }
        throw Refusal("This node is stopping. Use another one.")
    }
}
