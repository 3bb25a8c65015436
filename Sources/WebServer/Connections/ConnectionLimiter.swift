internal import Logging
internal import NIOCore
internal import Synchronization
internal import Wire

/// How many connections the whole server has room for, and each visitor.
final class ConnectionLimiter: Sendable {
    private struct State {
        var openCount = 0
        var isFull = false
        var countsByClient: [IPAddress: Int] = [:]
        /// When the log last named a visitor with too many.
        var lastWarning: NIODeadline?
    }

    private enum Admission {
        case admitted
        case serverFull(shouldLog: Bool)
        case clientLimitReached(shouldLog: Bool)
    }

    /// Room beyond the limit for the node itself: it must be able to see that a full server is alive.
    static let reservedSlots = 16
    /// Many visitors may have too many. The log names one a minute.
    private static let warningInterval = TimeAmount.minutes(1)

    private let limit: Int
    private let perClientLimit: Int
    private let logger: Logger
    private let state = Mutex(State())

    init(limit: Int, perClientLimit: Int, logger: Logger) {
        (self.limit, self.perClientLimit, self.logger) = (limit, perClientLimit, logger)
    }

    /// Takes room for one; false if there is none. That is logged once, until a tenth is free again. `visitor` is nil where
    /// nobody's share counts.
    func acquire(isThisNode: Bool, for client: IPAddress?) -> Bool {
        let limit = isThisNode ? limit + Self.reservedSlots : limit
        let admission = state.withLock { state -> Admission in
            guard state.openCount < limit else {
                defer { state.isFull = true }
                return .serverFull(shouldLog: !state.isFull)
            }
            if let client {
                guard state.countsByClient[client, default: 0] < perClientLimit else {
                    let now = NIODeadline.now()
                    let shouldLog = state.lastWarning.map { now - $0 > Self.warningInterval } ?? true
                    if shouldLog { state.lastWarning = now }
                    return .clientLimitReached(shouldLog: shouldLog)
                }
                state.countsByClient[client, default: 0] += 1
            }
            state.openCount += 1
            return .admitted
        }
        switch admission {
        case .admitted: return true
        case .serverFull(let shouldLog):
            if shouldLog {
                logger.warning(
                    "Too many HTTP connections: new ones are closed right away, open ones aren't affected.",
                    metadata: ["limit": "\(self.limit)"])
            }
        case .clientLimitReached(let shouldLog):
            if shouldLog, let client {
                logger.warning(
                    """
                    A visitor has too many HTTP connections: more from there are closed right away. If it's your own proxy, \
                    add it to trusted_proxies under [http].
                    """, metadata: ["visitor": "\(client)", "limit": "\(perClientLimit)"])
            }
        }
        return false
    }

    func release(for client: IPAddress?) {
        state.withLock { state in
            state.openCount -= 1
            if state.openCount <= limit - limit / 10 - 1 { state.isFull = false }
            guard let client, let count = state.countsByClient[client] else { return }
            state.countsByClient[client] = count > 1 ? count - 1 : nil
        }
    }
}
