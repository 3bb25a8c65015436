internal import CLinux
internal import Glibc
internal import Synchronization

/// Runs nft(8) commands with libnftables.
///
/// Each `run` is one atomic transaction. The kernel ties a table with the `owner` flag to this object's netlink socket
/// (Linux 5.12), and removes it when the object is deinitialized or the process is killed. A call can block for
/// milliseconds, so keep it off latency-critical threads.
///
/// The library ends the process if it can't open a socket, which it does to look up an interface, or if it gets a
/// descriptor that is too high for select(2). So it runs on a thread with a private descriptor table, which clients'
/// connections can't fill.
public final class Nftables {
    /// An error from loading libnftables or running a command.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// A one-line, human-readable message.
        public let description: String
        /// How the user can fix the problem.
        public var advice = "To fix this on Debian, install the package libnftables1 and give the service CAP_NET_ADMIN"
    }

    /// The library's soname on Debian 12 and 13 (package libnftables1).
    public static let library = "libnftables.so.1"

    private let requests: BlockingSlot<String?>
    private let replies: BlockingSlot<Result<String, Failure>>
    private let thread: pthread_t

    /// Loads the library; `library` is for tests.
    public init(library: String = Nftables.library) throws(Failure) {
        let (requests, replies) = (BlockingSlot<String?>(), BlockingSlot<Result<String, Failure>>())
        let started = BlockingSlot<Result<pthread_t, Failure>>()
        do {
            _ = try NamedThread(name: "bramble-nft") {
                _ = bramble_unshare_descriptors(STDERR_FILENO, STDERR_FILENO)
                do throws(Failure) {
                    let context = try NftablesContext(library: library)
                    started.put(.success(pthread_self()))
                    while let commands = requests.take() {
                        replies.put(Result { () throws(Failure) in try context.run(commands) })
                    }
                } catch {
                    started.put(.failure(error))
                }
                replies.put(.success(""))
            }
        } catch {
            throw Failure(description: "\(error)", advice: "To fix this, let the service start more threads")
        }
        thread = try started.take().get()
        (self.requests, self.replies) = (requests, replies)
    }

    /// Waits until the context is freed, so that its tables are gone.
    deinit {
        requests.put(nil)
        _ = replies.take()
    }

    /// Runs commands as one transaction, at the caller's scheduling priority, and returns their output.
    @discardableResult
    public func run(_ commands: String) throws(Failure) -> String {
        var priority = sched_param()
        if sched_getparam(0, &priority) == 0 { pthread_setschedparam(thread, sched_getscheduler(0), &priority) }
        requests.put(commands)
        return try replies.take().get()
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
