internal import Synchronization

/// A value that tasks can observe. A slow observer skips values, and never delays the publisher.
package final class LatestValue<Value: Equatable & Sendable>: Sendable {
    private struct State {
        var value: Value
        var observers: [(continuation: AsyncStream<Value>.Continuation, termination: Flag)] = []
    }

    private final class Flag: Sendable {
        let isSet = Atomic(false)
    }

    private let state: Mutex<State>

    package init(_ value: Value) { state = Mutex(State(value: value)) }

    /// The current value.
    package var value: Value { state.withLock { $0.value } }

    /// Sets the value, and notifies the observers if it has changed. Doesn't block.
    package func publish(_ value: Value) { update { $0 = value } }

    /// Changes the value in place, and notifies the observers if it has changed.
    package func update(_ change: (inout Value) -> Void) {
        state.withLock { state in
            let old = state.value
            change(&state.value)
            guard state.value != old else { return }
            for observer in state.observers { observer.continuation.yield(state.value) }
        }
    }

    /// Returns the current value and then each change, until the iterating task is cancelled.
    package func values() -> AsyncStream<Value> {
        let (stream, continuation) = AsyncStream.makeStream(of: Value.self, bufferingPolicy: .bufferingNewest(1))
        // A cancellation handler must not take the lock, because a publisher resumes tasks while it holds it.
        let termination = Flag()
        continuation.onTermination = { _ in termination.isSet.store(true, ordering: .relaxed) }
        state.withLock { state in
            state.observers.removeAll { $0.termination.isSet.load(ordering: .relaxed) }
            state.observers.append((continuation, termination))
            continuation.yield(state.value)
        }
        return stream
    }

    /// Runs `body` for each key of the value, until the task is cancelled. When the key changes, the body is cancelled
    /// and awaited before the next one starts. Nothing runs for a nil key.
    package func run<Key: Equatable & Sendable>(
        forEach key: (Value) -> Key?, _ body: @escaping @Sendable (Key) async -> Void
    ) async {
        var running: (key: Key, task: Task<Void, Never>)?
        for await _ in values() where key(value) != running?.key {
            running?.task.cancel()
            await running?.task.value
            running = key(value).map { key in (key, Task { await body(key) }) }
        }
        running?.task.cancel()
        await running?.task.value
    }

    /// Runs `body` for all keys of the value concurrently, until the task is cancelled. The bodies of removed keys are
    /// cancelled and awaited before new ones start.
    package func run<Key: Hashable & Sendable>(
        forAll keys: (Value) -> [Key], _ body: @escaping @Sendable (Key) async -> Void
    ) async {
        var running: [Key: Task<Void, Never>] = [:]
        func stop(except wanted: [Key]) async {
            let tasks = running.keys.filter { !wanted.contains($0) }.compactMap { running.removeValue(forKey: $0) }
            for task in tasks { task.cancel() }
            for task in tasks { await task.value }
        }
        for await value in values() {
            let wanted = keys(value)
            await stop(except: wanted)
            for key in wanted where running[key] == nil { running[key] = Task { await body(key) } }
        }
        await stop(except: [])
    }
}
