internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Tracks the TCP probes in progress: see `TCPProbeTarget`.
final class PortProbeTracker {
    /// The result of one probe.
    private struct FinishedProbe {
        var target: TCPProbeTarget
        /// Nil if the target has no address to probe.
        var outcome: TCPProbeResult?
    }

    private let driver: NodeDriver
    private let poller: Poller
    /// The port to probe at non-members. At the gateway, any TCP response counts.
    private let port: UInt16
    private let prober = RemotePortProber()
    private var targets: [UInt64: TCPProbeTarget] = [:]
    private var nextToken = WakeSource.portProbeTokens.lowerBound

    init(driver: NodeDriver, poller: Poller, port: UInt16) {
        (self.driver, self.poller, self.port) = (driver, poller, port)
    }

    /// When to call `handleEvents`; nil while no probe is pending.
    var nextDeadline: Instant? { prober.nextDeadline }

    /// Starts a probe. The result may reach the node immediately.
    func start(_ target: TCPProbeTarget, at now: Instant) {
        guard let address = Self.address(of: target, port: port) else {
            return report(FinishedProbe(target: target), at: now)
        }
        let token = Poller.Token(nextToken)
        nextToken =
            nextToken + 1 == WakeSource.portProbeTokens.upperBound
            ? WakeSource.portProbeTokens.lowerBound : nextToken + 1
        let tag: [UInt8] = if case .conflictingHost = target { driver.node.leaseTag } else { [] }
        let outcome = prober.startProbe(
            at: address, checkingLiveness: target != .gateway, expecting: tag, token: token, with: poller, now: now)
        if let outcome { return report(FinishedProbe(target: target, outcome: Self.makeOutcome(outcome)), at: now) }
        targets[token.rawValue] = target
    }

    /// Handles the probes' poller events and timeouts, and passes the results to the node.
    func handleEvents(_ events: [Poller.Event], at now: Instant) {
        let results = events.compactMap { handle($0, at: now) } + expireProbes(at: now)
        for result in results { report(result, at: now) }
    }

    private func report(_ result: FinishedProbe, at now: Instant) {
        driver.perform(driver.node.tcpProbeCompleted(result.target, result.outcome, at: now))
    }

    /// Handles a poller event, and returns the result if the probe has finished.
    private func handle(_ event: Poller.Event, at now: Instant) -> FinishedProbe? {
        guard let outcome = prober.handleEvent(event.token, with: poller, at: now) else { return nil }
        return targets.removeValue(forKey: event.token.rawValue).map {
            FinishedProbe(target: $0, outcome: Self.makeOutcome(outcome))
        }
    }

    /// Returns the results of the probes that have timed out.
    private func expireProbes(at now: Instant) -> [FinishedProbe] {
        prober.expireProbes(at: now).compactMap { token, outcome in
            targets.removeValue(forKey: token.rawValue).map {
                FinishedProbe(target: $0, outcome: Self.makeOutcome(outcome))
            }
        }
    }

    private static func address(of target: TCPProbeTarget, port: UInt16) -> SocketAddress? {
        switch target {
        case .member(let peer): peer.address
        case .conflictingHost(let ip): SocketAddress(ip: ip, port: port)
        case .gateway: DefaultGateway.all().first.map { SocketAddress(ip: $0, port: port) }
        }
    }

    private static func makeOutcome(_ outcome: RemotePortProber.Outcome) -> TCPProbeResult {
        switch outcome {
        case .responded: .answered
        case .accepted: .accepted
        // Either way, no daemon of this cluster listens there.
        case .refused, .otherCluster: .refused
        case .unreachable: .unreachable
        case .timedOut: .silent
        }
    }
}
