internal import LinuxPlatform
internal import NodeCore
internal import Wire

extension NodeLoop {
    /// Knocks at somebody's door, for the node wants to know who is there.
    func startPortProbe(to target: TCPProbeTarget, now: Instant) {
        guard let result = portProbes.start(target, port: gossip.port, poller: poller, at: now) else { return }
        perform(node.tcpProbeCompleted(result.target, result.outcome, at: now))
    }

    /// Hears what became of knocks.
    func handlePortProbeEvents(_ events: [Poller.Event], at now: Instant) {
        let results = events.compactMap { portProbes.handle($0, poller: poller, at: now) } + portProbes.advance(at: now)
        for result in results { perform(node.tcpProbeCompleted(result.target, result.outcome, at: now)) }
    }
}
