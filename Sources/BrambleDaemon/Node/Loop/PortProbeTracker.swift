internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Tracks the TCP probes in progress that test whether a dead member or the gateway is reachable.
struct PortProbeTracker {
    /// The result of one probe.
    struct Result {
        var target: TCPProbeTarget
        /// Nil if the target has no address to probe.
        var outcome: TCPProbeResult?
    }

    private let prober = RemotePortProber()
    private var targets: [UInt64: TCPProbeTarget] = [:]
    private var nextToken = WakeSource.portProbeTokens.lowerBound

    /// When to call `advance`; nil while no probe is pending.
    var nextDeadline: Instant? { prober.nextDeadline }

    /// Starts a probe, and returns its result if that is known immediately. `port` is used for the gateway, where any
    /// TCP response counts.
    mutating func start(_ target: TCPProbeTarget, port: UInt16, poller: Poller, at now: Instant) -> Result? {
        guard let address = Self.address(of: target, port: port) else { return Result(target: target) }
        let token = Poller.Token(nextToken)
        nextToken =
            nextToken + 1 == WakeSource.portProbeTokens.upperBound
            ? WakeSource.portProbeTokens.lowerBound : nextToken + 1
        let answer = prober.startProbe(
            at: address, checkingLiveness: target != .gateway, token: token, with: poller, now: now)
        if let answer {
            return Result(target: target, outcome: Self.makeOutcome(answer))
        }
        targets[token.rawValue] = target
        return nil
    }

    /// Handles a poller event, and returns the result if the probe has finished.
    mutating func handle(_ event: Poller.Event, poller: Poller, at now: Instant) -> Result? {
        guard let answer = prober.handleEvent(event.token, with: poller, at: now) else { return nil }
        return targets.removeValue(forKey: event.token.rawValue).map {
            Result(target: $0, outcome: Self.makeOutcome(answer))
        }
    }

    /// Returns the results of the probes that have timed out.
    mutating func advance(at now: Instant) -> [Result] {
        prober.expireProbes(at: now).compactMap { token, answer in
            targets.removeValue(forKey: token.rawValue).map { Result(target: $0, outcome: Self.makeOutcome(answer)) }
        }
    }

    private static func address(of target: TCPProbeTarget, port: UInt16) -> SocketAddress? {
        switch target {
        case .member(let peer): peer.address
        case .gateway: DefaultGateway.all().first.map { SocketAddress(ip: $0, port: port) }
        }
    }

    private static func makeOutcome(_ answer: RemotePortProber.Outcome) -> TCPProbeResult {
        switch answer {
        case .responded: .answered
        case .accepted: .accepted
        case .refused: .refused
        case .unreachable: .unreachable
        case .timedOut: .silent
        }
    }
}
