internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// Accepts lifelines from other nodes: TCP connections that the kernel closes as soon as this process dies.
///
/// The listener runs on a dedicated thread with a private file descriptor table (`unshare(CLONE_FILES)`). A killed
/// process frees its memory before it closes its descriptors, and both only when the last thread sharing them exits.
/// That takes milliseconds, or tens of them under load. This thread shares no descriptors and, at real-time priority,
/// exits among the first, so its connections close at once. It also isolates the node thread from connection floods.
public final class LifelineListener: Sendable {
    /// Connection statistics.
    public struct Statistics: Hashable, Sendable {
        /// The number of open lifelines per peer address.
        public var connectionCounts: [IPAddress: Int] = [:]
        /// The number of connections rejected by a connection limit or closed for sending too much.
        public var rejectedCount: UInt64 = 0
    }

    private struct ListenerState {
        var members: Set<IPAddress> = []
        var tag: [UInt8] = []
        var isClosing = false
        /// The bound port or the bind error, set by the listener thread.
        var bindResult: Result<UInt16, SystemError> = .failure(
            SystemError(operation: "listen for lifelines", code: EAGAIN))
        var statistics = Statistics()
    }

    /// The TCP port.
    public let port: UInt16
    private let shared: SharedState
    private let commandEvent: EventFD
    private let replyEvent: EventFD
    private static let commandToken = Poller.Token(0)

    /// Starts listening on the wildcard addresses of the calling thread's network namespace; port 0 picks a free one.
    ///
    /// The listener thread runs at the real-time `priority` (1…99) if that is permitted.
    public init(port: UInt16, priority: Int32? = nil) throws(SystemError) {
        let shared = SharedState()
        let (commandEvent, replyEvent) = (try EventFD(), try EventFD())
        self.shared = shared
        self.commandEvent = commandEvent
        self.replyEvent = replyEvent
        // Pass raw descriptors only: the owning objects belong to the descriptor table of the other threads.
        let rawDescriptors = (commandEvent.descriptor, replyEvent.descriptor)
        _ = try NamedThread(name: "lifelines") {
            Self.threadMain(shared, port, priority, commandEvent: rawDescriptors.0, replyEvent: rawDescriptors.1)
        }
        Self.wait(for: replyEvent)
        switch shared.state.withLock({ $0.bindResult }) {
        case .success(let port): self.port = port
        case .failure(let error): throw error
        }
    }

    deinit { close() }

    /// The current connection statistics.
    public var statistics: Statistics { shared.state.withLock { $0.statistics } }

    /// Sets the addresses of known members, for which connection slots are reserved, and the tag that identifies the
    /// cluster in liveness responses.
    public func update(members: Set<IPAddress>, tag: [UInt8] = []) {
        let hasChanged = shared.state.withLock { shared in
            defer { (shared.members, shared.tag) = (members, tag) }
            return shared.members != members || shared.tag != tag
        }
        if hasChanged { commandEvent.signal() }
    }

    /// Records that the daemon is making progress.
    ///
    /// Liveness requests are answered only while heartbeats continue, because the listener thread may run while all
    /// others hang.
    public func recordHeartbeat(at now: Instant) { shared.lastHeartbeat.store(now.nanoseconds, ordering: .relaxed) }

    /// How long after the last heartbeat the daemon counts as hung. The node thread sends several per second.
    private static let heartbeatTimeout = Duration.seconds(3)

    /// Closes all connections and the listening sockets before returning. Peers notice immediately.
    public func close() {
        let isOpen = shared.state.withLock { shared in
            defer { shared.isClosing = true }
            return !shared.isClosing && shared.bindResult.isSuccess
        }
        guard isOpen else { return }
        commandEvent.signal()
        Self.wait(for: replyEvent)
    }

    /// Waits for the listener thread without a timeout: it always replies, and needs the eventfds until it has.
    private static func wait(for replyEvent: EventFD) {
        var pollDescriptor = pollfd(fd: replyEvent.descriptor, events: Int16(POLLIN), revents: 0)
        while poll(&pollDescriptor, 1, -1) < 0 && errno == EINTR {}
        replyEvent.clear()
    }

    private final class SharedState: Sendable {
        let state = Mutex(ListenerState())
        /// The monotonic time of the last heartbeat, in nanoseconds.
        let lastHeartbeat = Atomic(MonotonicClock.now().nanoseconds)
    }

    // MARK: - Listener thread

    private static func threadMain(
        _ shared: SharedState, _ port: UInt16, _ priority: Int32?, commandEvent: Int32, replyEvent: Int32
    ) {
        // If unshare is denied, the thread keeps working with the shared descriptor table.
        _ = bramble_unshare_descriptors(commandEvent, replyEvent)
        if let priority { _ = RealTime.setPriority(priority) }
        runEventLoop(shared, port, commandEvent: commandEvent, replyEvent: replyEvent)
        // Reply only now that all sockets are closed.
        signal(replyEvent)
    }

    private static func runEventLoop(_ shared: SharedState, _ port: UInt16, commandEvent: Int32, replyEvent: Int32) {
        let poller: Poller
        let acceptor: LifelineAcceptor
        do throws(SystemError) {
            poller = try Poller()
            acceptor = try LifelineAcceptor(port: port, poller: poller) { now in
                let lastHeartbeat = Instant(nanoseconds: shared.lastHeartbeat.load(ordering: .relaxed))
                return lastHeartbeat.duration(to: now) < Self.heartbeatTimeout
            }
            try poller.add(commandEvent, token: commandToken)
        } catch {
            return shared.state.withLock { $0.bindResult = .failure(error) }
        }
        shared.state.withLock { $0.bindResult = .success(acceptor.port) }
        signal(replyEvent)
        while !shared.state.withLock({ $0.isClosing }) {
            guard let ready = try? poller.wait(until: acceptor.nextDeadline) else { return }
            for event in ready {
                if event.token == commandToken {
                    clear(commandEvent)
                } else {
                    acceptor.handle(event, at: MonotonicClock.now())
                }
            }
            acceptor.resumeAccepting(at: MonotonicClock.now())
            shared.state.withLock {
                (acceptor.limiter.members, acceptor.tag) = ($0.members, $0.tag)
                $0.statistics = Statistics(
                    connectionCounts: acceptor.limiter.connectionCounts, rejectedCount: acceptor.rejectedCount)
            }
        }
    }

    private static func signal(_ descriptor: Int32) {
        var one: UInt64 = 1
        _ = write(descriptor, &one, 8)
    }

    private static func clear(_ descriptor: Int32) {
        var count: UInt64 = 0
        _ = read(descriptor, &count, 8)
    }
}

extension Result {
    fileprivate var isSuccess: Bool { if case .success = self { true } else { false } }
}
