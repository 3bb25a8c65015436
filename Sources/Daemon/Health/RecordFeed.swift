internal import ClusterState
internal import Synchronization

/// Passes changes of the shared records from the node thread to the services that subscribe to them.
final class RecordFeed: Sendable {
    private struct State {
        var latest = SharedRecords()
        var subscribers: [Int: AsyncStream<SharedRecords>.Continuation] = [:]
        var nextID = 0
    }

    private let state = Mutex(State())
    /// The digest of the latest records. It is outside the mutex, so that unchanged records cost no lock.
    private let digest = Atomic(SharedRecords().digest)

    /// Notifies the subscribers if the records have changed. Never waits for them. Only the node thread calls this.
    func publish(_ records: SharedRecords) {
        guard records.digest != digest.load(ordering: .relaxed) else { return }
        digest.store(records.digest, ordering: .relaxed)
        state.withLock { state in
            state.latest = records
            for subscriber in state.subscribers.values { subscriber.yield(records) }
        }
    }

    /// Calls `handler` with the records now and after each change, until the task is cancelled.
    func observe(_ handler: (SharedRecords) -> Void) async {
        let (updates, continuation) = AsyncStream.makeStream(
            of: SharedRecords.self, bufferingPolicy: .bufferingNewest(1))
        let id = state.withLock { state in
            state.nextID += 1
            state.subscribers[state.nextID] = continuation
            continuation.yield(state.latest)
            return state.nextID
        }
        defer { state.withLock { $0.subscribers[id] = nil } }
        for await records in updates { handler(records) }
    }
}
