internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Synchronization
internal import Wire

/// Takes in sites that people publish by a command: a socket beside the control socket, for the same people. What comes in is
/// put into the store, and then handed on.
///
/// Its threads may wait for a card or for somebody's connection for as long as it takes. Nobody waits for them at the end: a
/// store that is left at any instant is whole.
final class PublishSocketServer: ThreadService {
    private struct State {
        var isStopping = false
        var sessions: [ObjectIdentifier: UnixChannel] = [:]
    }

    private let path: String
    private let store: ObjectStore
    private let logger: Logger
    private let publish: PublishHandler
    private let compare: CompareHandler
    private let freeSpaceAdvice: @Sendable () -> String?
    private let wakeUp: EventFD
    private let state = Mutex(State())

    let threadName = "bramble-publish"

    /// More at once would only slow each other down.
    static let maxSessions = 4
    private static let acceptBackoff = Duration.seconds(1)

    /// A desk at `path`, see ``PublishSocket``. `publish` is called on a thread that may wait; two sites may come at once.
    /// `freeSpaceAdvice` says what to remove from a full disk.
    init(
        path: String, store: ObjectStore, logger: Logger, freeSpaceAdvice: @escaping @Sendable () -> String? = { nil },
        compare: @escaping CompareHandler, publish: @escaping PublishHandler
    ) throws(SystemError) {
        self.freeSpaceAdvice = freeSpaceAdvice
        self.compare = compare
        self.path = path
        self.store = store
        self.logger = logger
        self.publish = publish
        wakeUp = try EventFD()
    }

    /// Listens until the service is to end. Throws if the socket can't be had.
    func run() async throws {
        if case .failure(let error) = try await runThread() { throw error }
    }

    func requestStop() {
        let sessions = state.withLock { state in
            state.isStopping = true
            return Array(state.sessions.values)
        }
        for channel in sessions { channel.close() }
        wakeUp.signal()
    }

    func threadMain() -> Result<Void, SystemError> {
        Result { () throws(SystemError) in
            if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
                try Directory.create(String(path[..<slash]))
            }
            let listener = try UnixListener(path: path)
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            try poller.add(listener.descriptor, token: .init(1))
            while !state.withLock({ $0.isStopping }) {
                _ = try poller.wait(until: nil)
                do throws(SystemError) {
                    while let channel = try listener.acceptChannel() { try startSession(channel) }
                } catch {
                    // The kernel has nothing left for another connection or thread. Who waits goes on waiting.
                    _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.acceptBackoff))
                }
            }
        }
    }

    private func startSession(_ channel: UnixChannel) throws(SystemError) {
        let isAccepted = state.withLock { state in
            guard !state.isStopping, state.sessions.count < Self.maxSessions else { return false }
            state.sessions[ObjectIdentifier(channel)] = channel
            return true
        }
        let session = PublishSession(
            channel: channel, store: store, publish: publish, compare: compare, freeSpaceAdvice: freeSpaceAdvice,
            logger: logger)
        guard isAccepted else { return session.rejectAsBusy() }
        do throws(SystemError) {
            _ = try NamedThread(name: "bramble-visit") {
                session.run()
                self.removeSession(channel)
            }
        } catch {
            removeSession(channel)
            throw error
        }
    }

    private func removeSession(_ channel: UnixChannel) {
        state.withLock { _ = $0.sessions.removeValue(forKey: ObjectIdentifier(channel)) }
    }
}
