internal import FeatureKit
internal import LinuxPlatform
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// Accepts `bramble publish` connections on a Unix socket, with the same access rights as the control socket. Each site
/// is imported into the object store and then published.
///
/// Session threads may block on the disk or the client indefinitely. Shutdown does not wait for them, because the store
/// is crash-safe.
final class PublishSocketServer: Service {
    private struct State {
        var isStopping = false
        var sessions: [ObjectIdentifier: UnixChannel] = [:]
    }

    private let path: String
    private let makeSession: @Sendable (UnixChannel) -> PublishSession
    private let wakeUp: EventFD
    private let state = Mutex(State())

    /// The limit on concurrent sessions. More would only slow each other down.
    static let maxSessions = 4
    private static let acceptBackoff = Duration.seconds(1)

    /// Creates a server that listens at `path`; see ``PublishSocket``. Its sessions run concurrently.
    init(path: String, makeSession: @escaping @Sendable (UnixChannel) -> PublishSession) throws(SystemError) {
        (self.path, self.makeSession) = (path, makeSession)
        wakeUp = try EventFD()
    }

    /// Listens until shutdown. Throws if the socket cannot be bound.
    func run() async throws {
        let worker = try listen()
        try? await gracefulShutdown()
        requestStop()
        await worker.exitedOrAbandoned()
    }

    func requestStop() {
        let sessions = state.withLock { state in
            state.isStopping = true
            return Array(state.sessions.values)
        }
        for channel in sessions { channel.close() }
        wakeUp.signal()
    }

    /// Binds the socket, and accepts connections until `requestStop`.
    func listen() throws(SystemError) -> Worker {
        try Directory.create(path.parentDirectory)
        let listener = try UnixListener(path: path)
        let poller = try Poller()
        try poller.add(wakeUp.descriptor, token: .init(0))
        try poller.add(listener.descriptor, token: .init(1))
        return try Worker(name: "bramble-publish", watching: poller.descriptor) { [self] in
            defer { withExtendedLifetime(poller) {} }
            if state.withLock({ $0.isStopping }) { return .stop }
            do throws(SystemError) {
                while let channel = try listener.acceptChannel() { try startSession(channel) }
            } catch {
                // The kernel is out of descriptors or threads. Pending connections stay in the backlog.
                _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.acceptBackoff))
            }
            return .wait(until: nil)
        }
    }

    private func startSession(_ channel: UnixChannel) throws(SystemError) {
        let isAccepted = state.withLock { state in
            guard !state.isStopping, state.sessions.count < Self.maxSessions else { return false }
            state.sessions[ObjectIdentifier(channel)] = channel
            return true
        }
        let session = makeSession(channel)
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
