internal import LinuxPlatform
internal import NodeCore
internal import Releases
internal import Synchronization
internal import Wire

/// Reads from the store's disk on a thread of its own, for a dying card may hold a read for as long as it likes. Whoever asks
/// never waits: a read that has taken too long is an answer, too.
final class StoreProbe: Sendable {
    private struct State {
        /// Since when a read has been under way; nil if none is.
        var readStartedAt: Instant?
        /// What was wrong with the last one that came to an end.
        var problem: String?
        var isStopping = false
    }

    /// How long a read may take. Cards pause for a second or two while they tidy themselves up.
    static let timeout = Duration.seconds(3)

    private let read: @Sendable () -> String?
    private let state = Mutex(State())
    private let readRequested: EventFD
    /// Signalled whenever a read has come to an end.
    let readFinished: EventFD

    /// Starts the thread, which calls `read` and gets what is wrong, or nil.
    init(read: @escaping @Sendable () -> String?) throws(SystemError) {
        self.read = read
        readRequested = try EventFD()
        readFinished = try EventFD()
        _ = try NamedThread(name: "bramble-card") { [self] in threadMain() }
    }

    /// Reads from this store.
    convenience init(_ store: ObjectStore) throws(SystemError) {
        try self.init {
            do throws(StoreError) {
                try store.probe()
                return nil
            } catch {
                return "\(error)"
            }
        }
    }

    /// Begins a read, unless one is under way: then it answers with false.
    func startRead() -> Bool {
        let isIdle = state.withLock { state in
            guard state.readStartedAt == nil else { return false }
            state.readStartedAt = MonotonicClock.now()
            return true
        }
        if isIdle { readRequested.signal() }
        return isIdle
    }

    /// Whether a read is under way and has taken too long.
    func isSlow(at now: Instant) -> Bool {
        state.withLock { $0.readStartedAt }.map { $0.duration(to: now) > Self.timeout } ?? false
    }

    /// What stands against serving, as far as the store is concerned.
    func unhealthyReason(at now: Instant) -> Health.Reason? {
        isSlow(at: now) ? .storeSlow(Self.slowReadMessage) : state.withLock { $0.problem }.map { .storeUnreadable($0) }
    }

    /// Ends the thread, once the read that is under way has come to an end: nobody waits for that.
    func stop() {
        state.withLock { $0.isStopping = true }
        readRequested.signal()
    }

    private static let slowReadMessage =
        "the card hasn't answered for more than \(timeout.components.seconds) s, so visitors would have to wait. "
        + "This node serves the site again as soon as the card answers. If this happens often, check `dmesg` and "
        + "replace the card."

    private func threadMain() {
        guard let poller = try? Poller(), (try? poller.add(readRequested.descriptor, token: .init(0))) != nil else {
            return
        }
        while (try? poller.wait(until: nil)) != nil {
            guard readRequested.clear() else { continue }
            let isStopping = state.withLock { $0.isStopping }
            if isStopping { return }
            let problem = read()
            state.withLock {
                $0.readStartedAt = nil
                $0.problem = problem
            }
            readFinished.signal()
        }
    }
}
