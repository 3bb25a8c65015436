internal import Glibc
public import Wire

/// Finds out whether somebody listens at a TCP port of another machine, and if it is to be asked, whether Bramble runs there.
///
/// A connection alone does not tell: the kernel accepts it for a program that hangs, too. It runs on the thread that made it
/// and never blocks.
public final class DoorKnocker {
    /// What a knock came to.
    public enum Answer: Hashable, Sendable {
        /// Bramble has answered there: only to who asks.
        case answered
        /// Somebody listens there; if it was asked, it has not answered.
        case accepted
        /// The machine is there, and nobody listens.
        case refused
        /// This kernel knows no way there, or the machine does not answer on this link.
        case unreachable
        /// Nothing was heard in time.
        case silent
    }

    private struct Attempt {
        let socket: LifelineSocket
        let isAsking: Bool
        var until: Instant
        /// Whether there is a connection, over which the answer is awaited.
        var isConnected = false
    }

    /// The kernel asks three times, once a second, who has an address on the link, before it gives up.
    private static let patience = Duration.seconds(4)
    /// How long a program may take for its answer: it has a thread for it that waits for nothing else.
    private static let answerPatience = Duration.seconds(2)

    private var attempts: [UInt64: Attempt] = [:]

    /// One that knocks nowhere yet.
    public init() {}

    /// When to call `timesUp`; nil while nobody is waited for.
    public var nextDeadline: Instant? { attempts.values.map(\.until).min() }

    /// Knocks at `address`, and asks there whether Bramble runs, if that is wanted. The answer may be there at once; else the
    /// poller tells under `token`, or time does.
    public func knock(
        at address: SocketAddress, asking isAsking: Bool, token: Poller.Token, with poller: Poller, now: Instant
    ) -> Answer? {
        guard let socket = try? LifelineSocket(for: address.ip),
            (try? poller.add(socket.descriptor, token: token, for: .writing)) != nil
        else { return .silent }
        let attempt = Attempt(socket: socket, isAsking: isAsking, until: now.advanced(by: Self.patience))
        return follow(socket.connect(to: address), attempt, token, with: poller, at: now)
    }

    /// The poller saw something under this token; nil if that was no answer yet.
    public func ready(_ token: Poller.Token, with poller: Poller, at now: Instant) -> Answer? {
        guard let attempt = attempts.removeValue(forKey: token.number) else { return nil }
        guard attempt.isConnected else {
            return follow(attempt.socket.conclude(), attempt, token, with: poller, at: now)
        }
        switch attempt.socket.discard() {
        case .nothing: attempts[token.number] = attempt
        case .bytes: return .answered
        case .ended: return .accepted
        }
        return nil
    }

    /// Those who have not answered in time, once each, in the order of their tokens.
    public func timesUp(at now: Instant) -> [(token: Poller.Token, answer: Answer)] {
        let late = attempts.filter { $0.value.until <= now }.sorted { $0.key < $1.key }
        for (number, _) in late { attempts[number] = nil }
        return late.map { (Poller.Token($0.key), $0.value.isConnected ? .accepted : .silent) }
    }

    private func follow(
        _ outcome: LifelineSocket.Connecting, _ attempt: Attempt, _ token: Poller.Token, with poller: Poller,
        at now: Instant
    ) -> Answer? {
        switch outcome {
        case .underWay: attempts[token.number] = attempt
        case .connected:
            guard attempt.isAsking, attempt.socket.askWhetherItRuns(),
                (try? poller.change(attempt.socket.descriptor, token: token, for: .reading)) != nil
            else { return .accepted }
            var attempt = attempt
            attempt.isConnected = true
            attempt.until = now.advanced(by: Self.answerPatience)
            attempts[token.number] = attempt
        case .cutShort: return .accepted
        case .refused: return .refused
        case .failed: return .unreachable
        }
        return nil
    }
}
