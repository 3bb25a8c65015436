public import Wire

/// Keeps a lifeline open to one other node: an idle TCP connection that the peer's kernel closes when the peer's
/// process dies. Reconnects whenever it closes.
///
/// The client is confined to the thread that created it and never blocks.
public final class LifelineClient {
    /// An event to report to the node.
    public enum Event: Hashable, Sendable {
        /// An established connection closed, because the peer process died or the network broke it.
        case disconnected
        /// The immediate reconnect after `disconnected` was refused, so nothing listens on the peer's port any more.
        case refused
    }

    /// The state of the connection. The raw values appear in status reports.
    public enum Status: String, Hashable, Sendable {
        /// Disconnected, and waiting for the next attempt.
        case waiting
        /// A connection attempt is in progress.
        case connecting = "calling"
        /// The connection is established.
        case connected = "held"
    }

    private enum State {
        case waiting(until: Instant)
        case connecting(LifelineSocket, until: Instant)
        case connected(LifelineSocket, since: Instant, readCount: Int)
    }

    /// Coalesces probes, because several virtual routers with the same holder request one at about the same time.
    private static let minProbeInterval = Duration.milliseconds(4)

    /// The peer's address. The TCP port number is the same as the UDP gossip port.
    public let address: SocketAddress
    private let token: Poller.Token
    private let excludedAddresses: Set<IPAddress>
    private var state: State
    private var backoff = LifelineBackoff()
    /// Whether a probe has been sent and its acknowledgement is still outstanding.
    private var isProbePending = false
    /// When the last probe byte was sent.
    private var probeSentAt: Instant?
    /// The number of acknowledged segments before the pending probe was sent.
    private var deliveredBeforeProbe: Int64?

    /// Creates a lifeline to `address`. The first attempt is due at `now`, so call `deadlineReached` then.
    /// - Parameter excludedAddresses: the floating addresses, which neither end may use because they move between
    ///   nodes.
    public init(
        to address: SocketAddress, token: Poller.Token, avoiding excludedAddresses: Set<IPAddress>, at now: Instant
    ) {
        self.address = address
        self.token = token
        self.excludedAddresses = excludedAddresses
        state = .waiting(until: now)
    }

    /// The current state of the connection.
    public var status: Status {
        switch state {
        case .waiting: .waiting
        case .connecting: .connecting
        case .connected: .connected
        }
    }

    /// Sends one byte as a liveness probe, which the peer's kernel acknowledges.
    ///
    /// Each call sends another byte: TCP retransmits a lost byte too late to matter, but a later one is acknowledged by
    /// SACK.
    /// - Returns: whether a probe is in flight; false without a connection.
    public func sendProbe(at now: Instant) -> Bool {
        guard case .connected(let socket, _, _) = state else { return false }
        let isFirstProbe = !isProbePending
        isProbePending = true
        if let probeSentAt, now < probeSentAt.advanced(by: Self.minProbeInterval) { return true }
        if isFirstProbe || socket.isAcknowledged { deliveredBeforeProbe = socket.deliveredSegments }
        isProbePending = socket.sendProbe()
        if isProbePending { probeSentAt = now }
        return isProbePending
    }

    /// Returns true, once, when the pending probe has been acknowledged.
    public func takeProbeAck() -> Bool {
        guard isProbePending, case .connected(let socket, _, _) = state else { return false }
        let isAcknowledged = socket.deliveredSegments.map { $0 != deliveredBeforeProbe } ?? socket.isAcknowledged
        if isAcknowledged { isProbePending = false }
        return isAcknowledged
    }

    /// When to call `deadlineReached`; nil while connected.
    public var nextDeadline: Instant? {
        switch state {
        case .waiting(let deadline), .connecting(_, let deadline): deadline
        case .connected: nil
        }
    }

    /// Starts or times out a connection attempt once `nextDeadline` has passed.
    public func deadlineReached(with poller: Poller, at now: Instant) -> [Event] {
        switch state {
        case .waiting(let deadline) where deadline <= now: perform(backoff.startAttempt(at: now), with: poller, at: now)
        case .connecting(_, let deadline) where deadline <= now:
            perform(backoff.handleTimeout(at: now), with: poller, at: now)
        default: []
        }
    }

    /// Handles a poller event for this lifeline.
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
            // A real node never sends this much.
            case .data: return perform(backoff.handleFailure(at: now), with: poller, at: now)
            case .closed:
                return [.disconnected]
                    + perform(backoff.handleDisconnect(connectedAt: since, at: now), with: poller, at: now)
            }
        }
    }

    private func perform(_ step: LifelineBackoff.Step, with poller: Poller, at now: Instant) -> [Event] {
        // Replacing the state closes the previous socket, which also removes it from the poller.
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
        // A refusal seen after the deadline may be stale because this process was stalled, so try again.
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
