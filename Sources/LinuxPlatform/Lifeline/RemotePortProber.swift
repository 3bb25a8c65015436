internal import Glibc
public import Wire

/// Finds out whether somebody listens at a TCP port of another machine, and if it is to be asked, whether Bramble runs there.
///
/// A connection alone does not tell: the kernel accepts it for a program that hangs, too. It runs on the thread that made it
/// and never blocks.
public final class RemotePortProber {
    /// What a knock came to.
    public enum Outcome: Hashable, Sendable {
        /// Bramble has answered there: only to who asks.
        case responded
        /// Somebody listens there; if it was asked, it has not answered.
        case accepted
        /// The machine is there, and nobody listens.
        case refused
        /// This kernel knows no way there, or the machine does not answer on this link.
        case unreachable
        /// Nothing was heard in time.
        case timedOut
    }

    private struct Attempt {
        let socket: LifelineSocket
        let checksLiveness: Bool
        var deadline: Instant
        /// Whether there is a connection, over which the answer is awaited.
        var isConnected = false
    }

    /// The kernel asks three times, once a second, who has an address on the link, before it gives up.
    private static let connectTimeout = Duration.seconds(4)
    /// How long a program may take for its answer: it has a thread for it that waits for nothing else.
    private static let responseTimeout = Duration.seconds(2)

    private var attempts: [UInt64: Attempt] = [:]

    /// One that knocks nowhere yet.
    public init() {}

    /// When to call `expireProbes`; nil while nobody is waited for.
    public var nextDeadline: Instant? { attempts.values.map(\.deadline).min() }

    /// Knocks at `address`, and asks there whether Bramble runs, if that is wanted. The answer may be there at once; else the
    /// poller tells under `token`, or time does.
    public func startProbe(
        at address: SocketAddress, checkingLiveness checksLiveness: Bool, token: Poller.Token, with poller: Poller,
        now: Instant
    ) -> Outcome? {
        guard let socket = try? LifelineSocket(for: address.ip),
            (try? poller.add(socket.descriptor, token: token, for: .writable)) != nil
        else { return .timedOut }
        let attempt = Attempt(
            socket: socket, checksLiveness: checksLiveness, deadline: now.advanced(by: Self.connectTimeout))
        return handleConnectResult(socket.connect(to: address), attempt, token, with: poller, at: now)
    }

    /// The poller saw something under this token; nil if that was no answer yet.
    public func handleEvent(_ token: Poller.Token, with poller: Poller, at now: Instant) -> Outcome? {
        guard let attempt = attempts.removeValue(forKey: token.rawValue) else { return nil }
        guard attempt.isConnected else {
            return handleConnectResult(attempt.socket.finishConnect(), attempt, token, with: poller, at: now)
        }
        switch attempt.socket.discardInput() {
        case .wouldBlock: attempts[token.rawValue] = attempt
        case .data: return .responded
        case .closed: return .accepted
        }
        return nil
    }

    /// Those who have not answered in time, once each, in the order of their tokens.
    public func expireProbes(at now: Instant) -> [(token: Poller.Token, answer: Outcome)] {
        let expired = attempts.filter { $0.value.deadline <= now }.sorted { $0.key < $1.key }
        for (number, _) in expired { attempts[number] = nil }
        return expired.map { (Poller.Token($0.key), $0.value.isConnected ? .accepted : .timedOut) }
    }

    private func handleConnectResult(
        _ outcome: LifelineSocket.ConnectResult, _ attempt: Attempt, _ token: Poller.Token, with poller: Poller,
        at now: Instant
    ) -> Outcome? {
        switch outcome {
        case .inProgress: attempts[token.rawValue] = attempt
        case .connected:
            guard attempt.checksLiveness, attempt.socket.sendLivenessRequest(),
                (try? poller.modify(attempt.socket.descriptor, token: token, for: .readable)) != nil
            else { return .accepted }
            var attempt = attempt
            attempt.isConnected = true
            attempt.deadline = now.advanced(by: Self.responseTimeout)
            attempts[token.rawValue] = attempt
        case .reset: return .accepted
        case .refused: return .refused
        case .failed: return .unreachable
        }
        return nil
    }
}
