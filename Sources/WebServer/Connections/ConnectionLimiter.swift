internal import Logging
internal import NIOCore
internal import Synchronization
internal import Wire

/// How many connections the whole server has room for, and each visitor.
final class ConnectionCapacity: Sendable {
    private struct State {
        var taken = 0
        var isFull = false
        var visitors: [IPAddress: Int] = [:]
        /// When the log last named a visitor with too many.
        var lastNews: NIODeadline?
    }

    private enum Answer {
        case taken
        case full(isNews: Bool)
        case tooManyOfOne(isNews: Bool)
    }

    /// Room beyond the limit for the node itself: it must be able to see that a full server is alive.
    static let reserve = 16
    /// Many visitors may have too many. The log names one a minute.
    private static let pause = TimeAmount.minutes(1)

    private let limit: Int
    private let perVisitor: Int
    private let logger: Logger
    private let state = Mutex(State())

    init(limit: Int, perVisitor: Int, logger: Logger) {
        (self.limit, self.perVisitor, self.logger) = (limit, perVisitor, logger)
    }

    /// Takes room for one; false if there is none. That is logged once, until a tenth is free again. `visitor` is nil where
    /// nobody's share counts.
    func take(isOwn: Bool, of visitor: IPAddress?) -> Bool {
        let limit = isOwn ? limit + Self.reserve : limit
        let answer = state.withLock { state -> Answer in
            guard state.taken < limit else {
                defer { state.isFull = true }
                return .full(isNews: !state.isFull)
            }
            if let visitor {
                guard state.visitors[visitor, default: 0] < perVisitor else {
                    let now = NIODeadline.now()
                    let isNews = state.lastNews.map { now - $0 > Self.pause } ?? true
                    if isNews { state.lastNews = now }
                    return .tooManyOfOne(isNews: isNews)
                }
                state.visitors[visitor, default: 0] += 1
            }
            state.taken += 1
            return .taken
        }
        switch answer {
        case .taken: return true
        case .full(let isNews):
            if isNews {
                logger.warning(
                    "Too many HTTP connections: new ones are closed right away, open ones aren't affected.",
                    metadata: ["limit": "\(self.limit)"])
            }
        case .tooManyOfOne(let isNews):
            if isNews, let visitor {
                logger.warning(
                    """
                    A visitor has too many HTTP connections: more from there are closed right away. If it's your own proxy, \
                    add it to trusted_proxies under [http].
                    """, metadata: ["visitor": "\(visitor)", "limit": "\(perVisitor)"])
            }
        }
        return false
    }

    func giveBack(of visitor: IPAddress?) {
        state.withLock { state in
            state.taken -= 1
            if state.taken <= limit - limit / 10 - 1 { state.isFull = false }
            guard let visitor, let count = state.visitors[visitor] else { return }
            state.visitors[visitor] = count > 1 ? count - 1 : nil
        }
    }
}
