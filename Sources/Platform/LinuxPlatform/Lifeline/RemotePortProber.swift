internal import Glibc
public import Wire

/// Probes TCP ports on other machines, and optionally checks that Bramble responds there.
///
/// A successful connection alone does not show that, because the kernel also accepts connections for a hung process.
/// The prober is confined to the thread that created it and never blocks.
public final class RemotePortProber {
    /// The result of a probe.
    public enum Outcome: Hashable, Sendable {
        /// Bramble responded to the liveness request. Only possible if the probe checks liveness.
        case responded
        /// Bramble responded with another tag than the expected one. Older versions send none.
        case otherCluster
        /// The connection was accepted, but the liveness request, if any, got no response.
        case accepted
        /// The host is up, but nothing listens on the port.
        case refused
        /// There is no route to the host, or it does not respond to address resolution on this link.
        case unreachable
        /// No response arrived in time.
        case timedOut
    }

    private struct Attempt {
        let socket: LifelineSocket
        let checksLiveness: Bool
        let tag: [UInt8]
        var deadline: Instant
        /// Whether the connection is established and the liveness response is pending.
        var isConnected = false
    }

    /// Long enough for address resolution to fail: the kernel sends three requests, one per second.
    private static let connectTimeout = Duration.seconds(4)
    /// How long to wait for the liveness response, which the peer sends from a dedicated thread.
    private static let responseTimeout = Duration.seconds(2)

    private var attempts: [UInt64: Attempt] = [:]

    /// Creates a prober with no probes in progress.
    public init() {}

    /// When to call `expireProbes`; nil if no probe is in progress.
    public var nextDeadline: Instant? { attempts.values.map(\.deadline).min() }

    /// Starts a probe of `address`, optionally with a liveness request after connecting.
    ///
    /// Returns the outcome if it is known at once. Otherwise it comes from `handleEvent` for `token`, or from
    /// `expireProbes`.
    public func startProbe(
        at address: SocketAddress, checkingLiveness checksLiveness: Bool, expecting tag: [UInt8] = [],
        token: Poller.Token, with poller: Poller, now: Instant
    ) -> Outcome? {
        guard let socket = try? LifelineSocket(for: address.ip),
            (try? poller.add(socket.descriptor, token: token, for: .writable)) != nil
        else { return .timedOut }
        let attempt = Attempt(
            socket: socket, checksLiveness: checksLiveness, tag: tag, deadline: now.advanced(by: Self.connectTimeout))
        return handleConnectResult(socket.connect(to: address), attempt, token, with: poller, at: now)
    }

    /// Handles a poller event for `token`. Returns nil if the probe is still in progress.
    public func handleEvent(_ token: Poller.Token, with poller: Poller, at now: Instant) -> Outcome? {
        guard let attempt = attempts.removeValue(forKey: token.rawValue) else { return nil }
        guard attempt.isConnected else {
            return handleConnectResult(attempt.socket.finishConnect(), attempt, token, with: poller, at: now)
        }
        let (result, bytes) = attempt.socket.receive()
        switch result {
        case .wouldBlock: attempts[token.rawValue] = attempt
        case .data: return zip(bytes.dropFirst(), attempt.tag).allSatisfy(==) ? .responded : .otherCluster
        case .closed: return .accepted
        }
        return nil
    }

    /// Removes the probes whose deadline has passed and returns their outcomes in token order.
    public func expireProbes(at now: Instant) -> [(token: Poller.Token, outcome: Outcome)] {
        let expired = attempts.filter { $0.value.deadline <= now }.sorted { $0.key < $1.key }
        for (token, _) in expired { attempts[token] = nil }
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
