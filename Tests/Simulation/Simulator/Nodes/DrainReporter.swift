import NodeCore
import Wire

/// Reports a host's client counts to its node and exits when a stop times out, as the daemon's `DrainController` does.
///
/// An address that has moved doesn't linger on a simulated host.
struct DrainReporter: Sendable {
    /// The work that clients have open on a host. Scenarios set it.
    struct Load: Sendable {
        var requests = 0
        /// The connections to the floating addresses; nil if the kernel can't count them.
        var connections: Int? = 0
        /// The peers' tunnels to local apps.
        var tunnels = 0
    }

    var load = Load()
    private let timeout: Duration
    private var lastIterationAt: Instant

    /// The daemon's value.
    private static let maxIterationInterval = Duration.milliseconds(500)

    init(timeout: Duration, at now: Instant) { (self.timeout, lastIterationAt) = (timeout, now) }

    var nextDeadline: Instant { lastIterationAt.advanced(by: Self.maxIterationInterval) }

    /// Starts a graceful stop.
    func stop(_ node: inout Node, at now: Instant) -> [Action] {
        (node.prepareToStop(drainTimeout: timeout, at: now) ?? []) + node.stop(at: now)
    }

    /// Reports the counts if they are due. Call it after each iteration of the event loop.
    mutating func report(to node: inout Node, sharing capability: ShareCapability, at now: Instant) -> [Action] {
        lastIterationAt = now
        if node.hasStopTimedOut(at: now) { return node.stopNow(at: now) }
        guard node.isDrainReportDue(at: now) else { return [] }
        let actions = node.reportOpenConnections(load.connections, tunnels: load.tunnels, at: now)
        guard node.reportRequestsInFlight(load.requests, at: now) else { return actions }
        var capability = capability
        capability.isBusy = node.isBusy
        return actions + node.setShareCapability(capability, at: now)
    }
}
