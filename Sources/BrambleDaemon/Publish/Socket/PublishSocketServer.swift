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
final class PublishDesk: ThreadService {
    private struct State {
        var isEnding = false
        var visits: [ObjectIdentifier: UnixChannel] = [:]
    }

    private let path: String
    private let store: ObjectStore
    private let logger: Logger
    private let publish: Publish
    private let compare: Compare
    private let adviseOnRoom: @Sendable () -> String?
    private let wakeUp: WakeUp
    private let state = Mutex(State())

    let threadName = "bramble-publish"

    /// More at once would only slow each other down.
    static let mostVisits = 4
    private static let pause = Duration.seconds(1)

    /// A desk at `path`, see ``PublishSocket``. `publish` is called on a thread that may wait; two sites may come at once.
    /// `adviseOnRoom` says what to remove from a full disk.
    init(
        path: String, store: ObjectStore, logger: Logger, adviseOnRoom: @escaping @Sendable () -> String? = { nil },
        compare: @escaping Compare, publish: @escaping Publish
    ) throws(SystemError) {
        self.adviseOnRoom = adviseOnRoom
        self.compare = compare
        self.path = path
        self.store = store
        self.logger = logger
        self.publish = publish
        wakeUp = try WakeUp()
    }

    /// Listens until the service is to end. Throws if the socket can't be had.
    func run() async throws {
        if case .failure(let error) = try await runThread() { throw error }
    }

    func end() {
        let visits = state.withLock { state in
            state.isEnding = true
            return Array(state.visits.values)
        }
        for channel in visits { channel.close() }
        wakeUp.signal()
    }

    func work() -> Result<Void, SystemError> {
        Result { () throws(SystemError) in
            if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
                try Directory.make(String(path[..<slash]))
            }
            let listener = try UnixListener(path: path)
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            try poller.add(listener.descriptor, token: .init(1))
            while !state.withLock({ $0.isEnding }) {
                _ = try poller.wait(until: nil)
                do throws(SystemError) {
                    while let channel = try listener.acceptChannel() { try receive(channel) }
                } catch {
                    // The kernel has nothing left for another connection or thread. Who waits goes on waiting.
                    _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.pause))
                }
            }
        }
    }

    private func receive(_ channel: UnixChannel) throws(SystemError) {
        let isWelcome = state.withLock { state in
            guard !state.isEnding, state.visits.count < Self.mostVisits else { return false }
            state.visits[ObjectIdentifier(channel)] = channel
            return true
        }
        let visit = PublishVisit(
            channel: channel, store: store, publish: publish, compare: compare, adviseOnRoom: adviseOnRoom,
            logger: logger)
        guard isWelcome else { return visit.turnAway() }
        do throws(SystemError) {
            _ = try NamedThread(name: "bramble-visit") {
                visit.run()
                self.forget(channel)
            }
        } catch {
            forget(channel)
            throw error
        }
    }

    private func forget(_ channel: UnixChannel) {
        state.withLock { _ = $0.visits.removeValue(forKey: ObjectIdentifier(channel)) }
    }
}
