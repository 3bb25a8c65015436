internal import LinuxPlatform
internal import NodeCore
internal import Wire

extension NodeLoop {
    /// Starts a TCP probe to find out whether a member or the gateway is reachable.
    func startPortProbe(to target: TCPProbeTarget, now: Instant) {
        guard let result = portProbes.start(target, port: gossip.port, poller: poller, at: now) else { return }
        driver.perform(driver.node.tcpProbeCompleted(result.target, result.outcome, at: now))
    }

    /// Handles the port probes' poller events and timeouts, and passes the results to the node.
    func handlePortProbeEvents(_ events: [Poller.Event], at now: Instant) {
        let results = events.compactMap { portProbes.handle($0, poller: poller, at: now) } + portProbes.advance(at: now)
        for result in results { driver.perform(driver.node.tcpProbeCompleted(result.target, result.outcome, at: now)) }
    }
}
