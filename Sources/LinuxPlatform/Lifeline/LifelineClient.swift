public import Wire

/// Holds a lifeline to one other node, and takes it up again whenever it ends.
///
/// It runs on the thread that made it and never blocks.
public final class LifelineClient {
    /// What the node is to know.
    public enum Event: Hashable, Sendable {
        /// An established connection has ended: the process at the other end died, or the network broke it.
        case disconnected
        /// Right after that, the kernel at the other end said that nobody listens there any more.
        case refused
    }

    /// How it stands.
    public enum Status: String, Hashable, Sendable {
        /// There is none, and the next attempt is in a while.
        case waiting
        /// An attempt is under way.
        case calling
        /// The connection is established.
        case held
    }

    private enum State {
        case waiting(until: Instant)
        case connecting(LifelineSocket, until: Instant)
        case connected(LifelineSocket, since: Instant, readCount: Int)
    }

    /// Several virtual routers of one holder ask at about the same time.
    private static let minProbeInterval = Duration.milliseconds(5)

    /// The other end. The TCP port has the number of the UDP port of gossip.
    public let address: SocketAddress
    private let token: Poller.Token
    private let excludedAddresses: Set<IPAddress>
    private var state: State
    private var backoff = LifelineBackoff()
    /// Whether a sign of life was asked for, and is not given yet.
    private var isProbePending = false
    /// When a byte was sent last, to which that would be the answer.
    private var probeSentAt: Instant?
    /// How many segments had been acknowledged before that was asked.
    private var deliveredBeforeProbe: Int64?

    /// A lifeline to `address`, tried first at `now`, which is when `deadlineReached` is to be called.
    /// - Parameter avoided: the floating addresses, at neither end of which a lifeline may hang: they move.
    public init(
        to address: SocketAddress, token: Poller.Token, avoiding excludedAddresses: Set<IPAddress>, at now: Instant
    ) {
        self.address = address
        self.token = token
        self.excludedAddresses = excludedAddresses
        state = .waiting(until: now)
    }

    /// How it stands.
    public var status: Status {
        switch state {
        case .waiting: .waiting
        case .connecting: .calling
        case .connected: .held
        }
    }

    /// Asks the kernel at the other end for a sign of life: that it acknowledges a byte. To ask again is to send another:
    /// one that gets lost is repeated by TCP too late to matter, but one after it that arrives is acknowledged (SACK).
    /// - Returns: whether it is asked. Without a connection it can't be.
    public func sendProbe(at now: Instant) -> Bool {
        guard case .connected(let socket, _, _) = state else { return false }
        let isNew = !isProbePending
        isProbePending = true
        if let probeSentAt, now < probeSentAt.advanced(by: Self.minProbeInterval) { return true }
        if isNew || socket.isAcknowledged { deliveredBeforeProbe = socket.deliveredSegments }
        isProbePending = socket.sendProbe()
        if isProbePending { probeSentAt = now }
        return isProbePending
    }

    /// Whether the sign of life that was asked for has been given; true once.
    public func takeProbeAck() -> Bool {
        guard isProbePending, case .connected(let socket, _, _) = state else { return false }
        let isAcknowledged = socket.deliveredSegments.map { $0 != deliveredBeforeProbe } ?? socket.isAcknowledged
        if isAcknowledged { isProbePending = false }
        return isAcknowledged
    }

    /// When to call `deadlineReached`; nil while a connection is held.
    public var nextDeadline: Instant? {
        switch state {
        case .waiting(let deadline), .connecting(_, let deadline): deadline
        case .connected: nil
        }
    }

    /// Time has come to, or passed, `nextDeadline`.
    public func deadlineReached(with poller: Poller, at now: Instant) -> [Event] {
        switch state {
        case .waiting(let deadline) where deadline <= now: perform(backoff.startAttempt(at: now), with: poller, at: now)
        case .connecting(_, let deadline) where deadline <= now:
            perform(backoff.handleTimeout(at: now), with: poller, at: now)
        default: []
        }
    }

    /// Deals with what the poller saw.
    public func handleEvent(with poller: Poller, at now: Instant) -> [Event] {
        switch state {
        case .waiting: return []
        case .connecting(let socket, let deadline):
            return handleConnectResult(socket.finishConnect(), socket, until: deadline, with: poller, at: now)
        case .connected(let socket, let since, let readCount):
            switch socket.discardInput() {
            case .wouldBlock: return []
            case .data where readCount < LifelineAcceptor.maxReadsPerWindow:
                state = .connected(socket, since: since, readCount: readCount + 1)
                return []
            // Whoever talks so much is no node.
            case .data: return perform(backoff.handleFailure(at: now), with: poller, at: now)
            case .closed:
                return [.disconnected]
                    + perform(backoff.handleDisconnect(connectedAt: since, at: now), with: poller, at: now)
            }
        }
    }

    private func perform(_ step: LifelineBackoff.Step, with poller: Poller, at now: Instant) -> [Event] {
        // This lets go of the socket before, which leaves the poller by being closed.
        (isProbePending, probeSentAt, deliveredBeforeProbe) = (false, nil, nil)
        switch step {
        case .wait(let deadline):
            state = .waiting(until: deadline)
            return []
        case .connect(let deadline):
            state = .waiting(until: deadline)
            guard !excludedAddresses.contains(address.ip), let socket = try? LifelineSocket(for: address.ip),
                (try? poller.add(socket.descriptor, token: token, for: .writable)) != nil
            else { return perform(backoff.handleFailure(at: now), with: poller, at: now) }
            return handleConnectResult(socket.connect(to: address), socket, until: deadline, with: poller, at: now)
        }
    }

    private func handleConnectResult(
        _ outcome: LifelineSocket.ConnectResult, _ socket: LifelineSocket, until deadline: Instant, with poller: Poller,
        at now: Instant
    ) -> [Event] {
        switch outcome {
        case .inProgress:
            state = .connecting(socket, until: deadline)
            return []
        case .connected:
            if let local = socket.localAddress, !excludedAddresses.contains(local),
                (try? poller.modify(socket.descriptor, token: token, for: .readable)) != nil
            {
                state = .connected(socket, since: now, readCount: 0)
                return []
            }
            return perform(backoff.handleFailure(at: now), with: poller, at: now)
        // What happened while this process stood still is no news: it is asked again.
        case .refused where backoff.isFastRetrying && deadline < now:
            return perform(backoff.handleTimeout(at: now), with: poller, at: now)
        case .refused:
            let shouldReport = backoff.isFastRetrying
            return (shouldReport ? [.refused] : []) + perform(backoff.handleFailure(at: now), with: poller, at: now)
        case .reset:
            return perform(backoff.handleTimeout(at: now), with: poller, at: now)
        case .failed:
            return perform(backoff.handleFailure(at: now), with: poller, at: now)
        }
    }
}
