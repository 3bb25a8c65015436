internal import Logging
internal import NIOCore
internal import Synchronization
internal import Wire

/// Limits the number of open connections, both for the whole server and per client.
final class ConnectionLimiter: Sendable {
    private struct State {
        var limit: Int
        var perClientLimit: Int
        /// The count at which the reserved slots start. It exceeds `limit` while connections from before the limit was
        /// lowered are open.
        var reserveStart: Int
        var openCount = 0
        var isFull = false
        var countsByClient: [IPAddress: Int] = [:]
        /// When a client over its limit was last logged.
        var lastWarning: NIODeadline?

        mutating func updateReserveStart() { reserveStart = max(limit, min(reserveStart, openCount)) }
    }

    private enum Admission {
        case admitted
        case serverFull(limit: Int, shouldLog: Bool)
        case clientLimitReached(limit: Int, shouldLog: Bool)
    }

    /// Extra slots for the node's own health checks, so that a full server isn't taken for dead.
    static let reservedSlots = 16
    /// The minimum time between warnings about clients over their limit.
    private static let warningInterval = TimeAmount.minutes(1)

    private let logger: Logger
    private let state: Mutex<State>

    init(limit: Int, perClientLimit: Int, logger: Logger) {
        state = Mutex(State(limit: limit, perClientLimit: perClientLimit, reserveStart: limit))
        self.logger = logger
    }

    /// Changes the limits for new connections. Open connections keep their slots.
    func setLimits(total: Int, perClient: Int) {
        state.withLock { state in
            (state.limit, state.perClientLimit) = (total, perClient)
            state.updateReserveStart()
        }
    }

    /// Acquires a connection slot; returns false if a limit is reached.
    ///
    /// A full server is logged once, until a tenth of the slots is free again. A nil `client` skips the per-client
    /// limit.
    func acquire(isThisNode: Bool, for client: IPAddress?) -> Bool {
        let admission = state.withLock { state -> Admission in
            guard state.openCount < (isThisNode ? state.reserveStart + Self.reservedSlots : state.limit) else {
                defer { state.isFull = true }
                return .serverFull(limit: state.limit, shouldLog: !state.isFull)
            }
            if let client {
                guard state.countsByClient[client, default: 0] < state.perClientLimit else {
                    let now = NIODeadline.now()
                    let shouldLog = state.lastWarning.map { now - $0 > Self.warningInterval } ?? true
                    if shouldLog { state.lastWarning = now }
                    return .clientLimitReached(limit: state.perClientLimit, shouldLog: shouldLog)
                }
                state.countsByClient[client, default: 0] += 1
            }
            state.openCount += 1
            return .admitted
        }
        switch admission {
        case .admitted: return true
        case .serverFull(let limit, let shouldLog):
            if shouldLog {
                logger.warning(
                    "Too many HTTP connections: new ones are closed right away, open ones aren't affected.",
                    metadata: ["limit": "\(limit)"])
            }
        case .clientLimitReached(let limit, let shouldLog):
            if shouldLog, let client {
                logger.warning(
                    """
                    A visitor has too many HTTP connections: more from there are closed right away. If it's your own proxy, \
                    add it to trusted_proxies under [http].
                    """, metadata: ["visitor": "\(client)", "limit": "\(limit)"])
            }
        }
        return false
    }

    /// Frees a slot taken by ``acquire(isThisNode:for:)``.
    func release(for client: IPAddress?) {
        state.withLock { state in
            state.openCount -= 1
            state.updateReserveStart()
            if state.openCount <= state.limit - state.limit / 10 - 1 { state.isFull = false }
            guard let client, let count = state.countsByClient[client] else { return }
            state.countsByClient[client] = count > 1 ? count - 1 : nil
        }
    }
}
