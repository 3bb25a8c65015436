internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// The knocks at other machines' doors that are under way.
struct PortProbeTracker {
    /// What one came to.
    struct Result {
        var target: TCPProbeTarget
        /// Nil where there was no door.
        var outcome: TCPProbeResult?
    }

    private let prober = RemotePortProber()
    private var targets: [UInt64: TCPProbeTarget] = [:]
    private var nextToken = WakeSource.portProbeTokens.lowerBound

    /// When to call `advance`; nil while nobody is waited for.
    var nextDeadline: Instant? { prober.nextDeadline }

    /// Knocks; the result may be there at once. `port` is that of gateways, whose answer alone counts.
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

    /// Deals with what the poller saw.
    mutating func handle(_ event: Poller.Event, poller: Poller, at now: Instant) -> Result? {
        guard let answer = prober.handleEvent(event.token, with: poller, at: now) else { return nil }
        return targets.removeValue(forKey: event.token.rawValue).map {
            Result(target: $0, outcome: Self.makeOutcome(answer))
        }
    }

    /// Gives up waiting where it has been long enough.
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
