internal import CLinux
internal import Glibc
internal import Synchronization

/// Runs CPU-bound work on short-lived threads with a lower priority. They leave one core to the web server.
///
/// Dispatch has no priorities on Linux, and an unprivileged thread can't raise its own again. So the threads aren't shared.
struct BackgroundWorkers {
    /// The maximum number of threads.
    var count = min(max(sysconf(Int32(_SC_NPROCESSORS_ONLN)) - 1, 1), 3)

    /// A third of a normal thread's share, so that an overloaded node can still publish.
    static let niceness: Int32 = 5

    /// Returns the results in the order of `items`. Blocks until all are done.
    func map<Item: Sendable, Value: Sendable>(_ items: [Item], _ transform: @escaping @Sendable (Item) -> Value)
        -> [Value]
    {
        let work = Work(items, transform)
        let threads = (0..<min(count, items.count)).compactMap { _ in Self.startThread(for: work) }
        for thread in threads { pthread_join(thread, nil) }
        // Items are left only if no thread could be started.
        work.run()
        return work.results.withLock { $0.compactMap { $0 } }
    }

    /// The caller keeps `work` alive until it has joined the thread.
    private static func startThread(for work: AnyWork) -> pthread_t? {
        var thread = pthread_t()
        let code = pthread_create(
            &thread, nil,
            { context in
                bramble_set_thread_name("bramble-work")
                // On Linux, this applies to the calling thread only.
                _ = nice(BackgroundWorkers.niceness)
                if let context { Unmanaged<AnyWork>.fromOpaque(context).takeUnretainedValue().run() }
                return nil
            }, Unmanaged.passUnretained(work).toOpaque())
        return code == 0 ? thread : nil
    }
}

/// A type-erased base class, because a thread's entry point can't use generic types.
private class AnyWork {
    func run() {}
}

/// The items of one ``BackgroundWorkers/map(_:_:)``, which the threads take in turn.
private final class Work<Item: Sendable, Value: Sendable>: AnyWork {
    let results: Mutex<[Value?]>
    private let items: [Item]
    private let transform: @Sendable (Item) -> Value
    private let nextIndex = Atomic(0)

    init(_ items: [Item], _ transform: @escaping @Sendable (Item) -> Value) {
        (self.items, self.transform) = (items, transform)
        results = Mutex(items.map { _ in nil })
    }

    override func run() {
        while case let index = nextIndex.add(1, ordering: .relaxed).oldValue, index < items.count {
            let value = transform(items[index])
            results.withLock { $0[index] = value }
        }
    }
}
