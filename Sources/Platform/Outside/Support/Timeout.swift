/// Limits the time of an operation that responds to cancellation.
package enum Timeout {
    /// The time ran out.
    struct Expired: Error {}

    /// The result of `operation`, or `Expired` if it was cancelled after `limit`.
    package static func run<Value: Sendable>(
        _ limit: Duration, _ operation: @escaping @Sendable () async throws -> Value
    ) async -> Result<Value, any Error> {
        await withThrowingTaskGroup(of: Value.self) { group in
            group.addTask { try await operation() }
            group.addTask {
                try await Task.sleep(for: limit)
                throw Expired()
            }
            defer { group.cancelAll() }
            return await group.nextResult() ?? .failure(Expired())
        }
    }
}
