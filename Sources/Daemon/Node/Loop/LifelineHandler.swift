internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Passes the events of the outbound lifelines to the node. A lifeline is an idle TCP connection to another node, which
/// closes at once if that node's daemon dies.
final class LifelineHandler {
    private let driver: NodeDriver
    private let poller: Poller
    private let gossipTransport: GossipTransport
    private let lifelines: Lifelines
    private let logger: Logger

    init(_ setup: NodeSetup, driver: NodeDriver, poller: Poller, gossipTransport: GossipTransport, lifelines: Lifelines)
    {
        (self.driver, self.poller) = (driver, poller)
        (self.gossipTransport, self.lifelines) = (gossipTransport, lifelines)
        logger = setup.logger
    }

    /// Handles poller events on the outbound lifelines. Gossip is read first, because it may explain them: a resigning
    /// node says so before it closes the connection, and a reply may precede a refused connection.
    func handleEvents(_ events: [Poller.Event]) {
        // This method runs on every loop iteration, so it also serves as the heartbeat.
        lifelines.recordHeartbeat()
        guard !events.isEmpty else { return }
        let changes = events.flatMap { lifelines.handle($0, poller: poller, at: MonotonicClock.now()) }
        handleChanges(changes)
    }

    /// Retries the lifelines that are due.
    func advance(at now: Instant) {
        guard let due = lifelines.nextDeadline, due <= now else { return }
        handleChanges(lifelines.advance(poller: poller, at: now))
    }

    private func handleChanges(_ changes: [Lifelines.Change]) {
        guard !changes.isEmpty else { return }
        gossipTransport.receive()
        for change in changes {
            let now = MonotonicClock.now()
            switch change.kind {
            case .disconnected:
                driver.perform(driver.node.lifelineClosed(change.node, at: now))
                logger.debug("the lifeline to \(change.node.short) has ended")
            case .refused:
                driver.perform(driver.node.lifelineRefused(change.node, at: now))
                logger.debug("\(change.node.short) refuses another lifeline")
            }
        }
    }

    /// Tests whether a peer's machine is alive, or tells the node that there is no lifeline to test it on.
    func sendLivenessProbe(_ node: NodeID, at now: Instant) {
        guard !lifelines.sendLivenessProbe(node, at: now) else { return }
        driver.perform(driver.node.livenessProbeUnavailable(node, at: now))
    }

    /// Passes liveness acknowledgements to the node. Called before its deadline, so that it keeps waiting for a peer
    /// that is alive.
    func receiveLivenessAcks() {
        for id in lifelines.takeLivenessAcks() {
            driver.perform(driver.node.livenessProbeSucceeded(id, at: MonotonicClock.now()))
        }
    }
}
