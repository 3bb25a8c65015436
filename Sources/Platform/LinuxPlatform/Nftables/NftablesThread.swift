internal import CLinux
internal import Glibc
internal import Synchronization

/// The thread that calls libnftables for one or more `Nftables`, in the network namespace of its creator.
///
/// The library ends the process if it can't open a socket, which it does to look up an interface, or if it gets a
/// descriptor that is too high for select(2). So this thread has a private descriptor table, which clients' connections
/// can't fill.
public final class NftablesThread: Sendable {
    typealias Contexts = [ObjectIdentifier: NftablesContext]
    private typealias Request = @Sendable (inout Contexts) -> Void

    /// For the daemon's long-lived contexts. Their calls are serialized anyway.
    public static let shared = try? NftablesThread()

    private let requests = BlockingSlot<Request?>()
    private let turn = Mutex(())
    private let realTimeCallers = Mutex(0)
    private let id: pthread_t

    /// Starts the thread.
    public init() throws(SystemError) {
        let started = BlockingSlot<pthread_t>()
        _ = try NamedThread(name: "bramble-nft") { [requests] in
            _ = bramble_unshare_descriptors(STDERR_FILENO, STDERR_FILENO)
            started.put(pthread_self())
            var contexts = Contexts()
            while let request = requests.take() { request(&contexts) }
        }
        id = started.take()
    }

    deinit { requests.put(nil) }

    /// Runs `body` on the thread at the caller's scheduling priority, and waits for it.
    func run<Value: Sendable>(_ body: @escaping @Sendable (inout Contexts) -> Value) -> Value {
        var priority = sched_param()
        sched_getparam(0, &priority)
        let policy = sched_getscheduler(0)
        let isRealTime = priority.sched_priority > 0
        // A real-time caller lends its priority to the call in progress.
        realTimeCallers.withLock { count in
            guard isRealTime else { return }
            count += 1
            pthread_setschedparam(id, policy, &priority)
        }
        defer { if isRealTime { realTimeCallers.withLock { $0 -= 1 } } }
        return turn.withLock { _ in
            realTimeCallers.withLock { if $0 == 0 { pthread_setschedparam(id, policy, &priority) } }
            let reply = BlockingSlot<Value>()
            requests.put { reply.put(body(&$0)) }
            return reply.take()
        }
    }
}

/// Passes one value at a time between two threads, without a descriptor.
private final class BlockingSlot<Value: Sendable>: Sendable {
    private let value = Mutex<Value?>(nil)
    nonisolated(unsafe) private let isFull = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

    init() { sem_init(isFull, 0, 0) }

    deinit {
        sem_destroy(isFull)
        isFull.deallocate()
    }

    /// Stores a value. The previous one must have been taken.
    func put(_ new: Value) {
        value.withLock { $0 = .some(new) }
        sem_post(isFull)
    }

    /// Waits for a value.
    func take() -> Value {
        while true {
            if sem_wait(isFull) == 0, let taken = value.withLock({ $0.take() }) { return taken }
        }
    }
}
