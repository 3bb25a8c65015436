internal import CLinux
internal import Glibc
internal import Synchronization

/// The threads of all `Worker`s. They wait in one epoll instance, which gives each event to one of them.
///
/// The last idle thread starts another before it runs a step, so steps that hang can't use up the pool. If that fails,
/// other workers wait for a step to end, or for `replenish`.
final class WorkerPool: Sendable {
    private struct State {
        /// By the descriptor of their events.
        var workers: [Int32: Worker] = [:]
        var idleThreads = 0
    }

    static let shared = Result { () throws(SystemError) in try WorkerPool() }

    private static let threadName = "bramble-pool"
    /// With two, steps that don't overlap start no thread.
    private static let maxIdleThreads = 2

    private let epoll: Descriptor
    private let state = Mutex(State())

    private init() throws(SystemError) {
        epoll = try Descriptor(epoll_create1(Int32(EPOLL_CLOEXEC)), "make an epoll instance")
        try addThread()
    }

    func add(_ worker: Worker) throws(SystemError) {
        try state.withLock { state throws(SystemError) in
            try check(arm(worker, EPOLL_CTL_ADD), "watch a descriptor")
            state.workers[worker.events.rawValue] = worker
        }
    }

    /// Starts a thread if none is idle.
    func replenish() { if state.withLock({ $0.idleThreads == 0 }) { try? addThread() } }

    /// One-shot events keep a worker's steps from overlapping.
    @discardableResult
    private func arm(_ worker: Worker, _ operation: Int32) -> Int32 {
        let descriptor = worker.events.rawValue
        return bramble_epoll_control(
            epoll.rawValue, operation, descriptor, EPOLLIN.rawValue | EPOLLONESHOT.rawValue, UInt64(descriptor))
    }

    private func addThread() throws(SystemError) {
        _ = try NamedThread(name: Self.threadName) { [self] in
            while becomeIdle() { run(nextWorker()) }
        }
    }

    /// Returns false if there are enough idle threads.
    private func becomeIdle() -> Bool {
        state.withLock { state in
            guard state.idleThreads < Self.maxIdleThreads else { return false }
            state.idleThreads += 1
            return true
        }
    }

    /// Waits until a step is due.
    private func nextWorker() -> Worker? {
        var event = epoll_event()
        while epoll_wait(epoll.rawValue, &event, 1, -1) != 1 {}
        let descriptor = Int32(bramble_epoll_token(&event))
        let worker = state.withLock { state in
            state.idleThreads -= 1
            return state.workers[descriptor]
        }
        replenish()
        return worker
    }

    private func run(_ worker: Worker?) {
        guard let worker else { return }
        // An unprivileged thread can't raise its priority again, so it isn't reused. On Linux, nice is per thread.
        if worker.isBackground {
            let thread = try? NamedThread(name: worker.name) { [self] in
                _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 19)
                step(worker)
            }
            if thread != nil { return }
        }
        bramble_set_thread_name(worker.name)
        step(worker)
        bramble_set_thread_name(Self.threadName)
    }

    private func step(_ worker: Worker) {
        if worker.runStep() {
            arm(worker, EPOLL_CTL_MOD)
        } else {
            _ = state.withLock { $0.workers.removeValue(forKey: worker.events.rawValue) }
        }
    }
}
