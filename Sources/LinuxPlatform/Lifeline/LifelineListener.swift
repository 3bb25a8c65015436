internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// Lets the other nodes hold lifelines to this one: TCP connections that the kernel ends as soon as this process dies.
///
/// It has a thread of its own, and that thread a table of descriptors of its own. A process that is killed gives back
/// its memory before its descriptors, and both only with the last of the threads that share them. This thread shares its
/// descriptors with none, and at real-time priority it is among the first to end: what it holds is closed at once.
/// Otherwise it takes milliseconds, and on a busy machine tens of them. Besides, a flood of connections is nothing that
/// the node thread would notice.
public final class LifelineListener: Sendable {
    /// What it holds.
    public struct Statistics: Hashable, Sendable {
        /// How many lifelines are held from each address.
        public var connectionCounts: [IPAddress: Int] = [:]
        /// How many connections were turned away because there was no place, or ended because they talked.
        public var rejectedCount: UInt64 = 0
    }

    private struct ListenerState {
        var members: Set<IPAddress> = []
        var isClosing = false
        /// The port, once the thread has it.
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

    /// Takes the TCP port on every address of the calling thread's network namespace (port 0: any free one) and begins
    /// to listen; at this real-time priority (1…99), if that is granted.
    public init(port: UInt16, priority: Int32? = nil) throws(SystemError) {
        let shared = SharedState()
        let (commandEvent, replyEvent) = (try EventFD(), try EventFD())
        self.shared = shared
        self.commandEvent = commandEvent
        self.replyEvent = replyEvent
        // Only the numbers: the objects belong to the table that the other threads share.
        let rawDescriptors = (commandEvent.descriptor, replyEvent.descriptor)
        _ = try NamedThread(name: "lifelines") {
            Self.threadMain(shared, port, priority, commandEvent: rawDescriptors.0, replyEvent: rawDescriptors.1)
        }
        Self.wait(for: replyEvent)
        switch shared.value.withLock({ $0.bindResult }) {
        case .success(let port): self.port = port
        case .failure(let error): throw error
        }
    }

    deinit { close() }

    /// What is held now.
    public var statistics: Statistics { shared.value.withLock { $0.statistics } }

    /// Says at which addresses members are known: they have places that strangers can't take.
    public func update(members: Set<IPAddress>) {
        let isNew = shared.value.withLock { shared in
            defer { shared.members = members }
            return shared.members != members
        }
        if isNew { commandEvent.signal() }
    }

    /// The program has done a part of its work. Who asks whether it runs is answered as long as this goes on: this thread
    /// may live while all others hang.
    public func recordHeartbeat(at now: Instant) { shared.lastHeartbeat.store(now.nanoseconds, ordering: .relaxed) }

    /// How long the program may be silent: its node thread turns several times a second.
    private static let heartbeatTimeout = Duration.seconds(3)

    /// Ends all connections and gives the port back, before it returns. Whoever holds a lifeline sees that at once.
    public func close() {
        let isOpen = shared.value.withLock { shared in
            defer { shared.isClosing = true }
            return !shared.isClosing && shared.bindResult.isSuccess
        }
        guard isOpen else { return }
        commandEvent.signal()
        Self.wait(for: replyEvent)
    }

    /// Waits for the thread, however busy the machine is: it always answers, and until then it needs the descriptors.
    private static func wait(for replyEvent: EventFD) {
        var pollDescriptor = pollfd(fd: replyEvent.descriptor, events: Int16(POLLIN), revents: 0)
        while poll(&pollDescriptor, 1, -1) < 0 && errno == EINTR {}
        replyEvent.clear()
    }

    private final class SharedState: Sendable {
        let value = Mutex(ListenerState())
        /// When the program did its last work, by the monotonic clock.
        let lastHeartbeat = Atomic(MonotonicClock.now().nanoseconds)
    }

    // MARK: The thread

    private static func threadMain(
        _ shared: SharedState, _ port: UInt16, _ priority: Int32?, commandEvent: Int32, replyEvent: Int32
    ) {
        // Where it is refused, all is as it would be with a shared table.
        _ = bramble_own_descriptors(commandEvent, replyEvent)
        if let priority { _ = RealTime.setPriority(priority) }
        runEventLoop(shared, port, commandEvent: commandEvent, replyEvent: replyEvent)
        // Only now is everything closed.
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
            return shared.value.withLock { $0.bindResult = .failure(error) }
        }
        shared.value.withLock { $0.bindResult = .success(acceptor.port) }
        signal(replyEvent)
        while !shared.value.withLock({ $0.isClosing }) {
            guard let ready = try? poller.wait(until: acceptor.nextDeadline) else { return }
            for event in ready {
                if event.token == commandToken {
                    clear(commandEvent)
                } else {
                    acceptor.handle(event, at: MonotonicClock.now())
                }
            }
            acceptor.resumeAccepting(at: MonotonicClock.now())
            shared.value.withLock {
                acceptor.limiter.members = $0.members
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
