public import Wire

/// The progress of a node that finishes its clients' work, because it is out of service or stopping.
struct DrainProgress: Sendable {
    /// False once the node is out of service and has finished its last request.
    var isBusy = true
    /// When the requests in flight were last reported, and whether the node was draining then.
    var lastReport = (at: Instant.zero, wasDraining: false)
    /// When the shutdown drain started; nil unless it is in progress. The node stays a member until it ends.
    var shutdownStartedAt: Instant?

    static let reportInterval = Duration.milliseconds(100)
}

/// Decides when a drain or a graceful stop is finished, from the counts that the daemon reports.
///
/// Counts that cost the daemon a lock are autoclosures, evaluated only if they affect the decision.
extension Node {
    /// The minimum time to wait for clients that haven't learned that an address or its load has moved. By then a
    /// successor has announced the address three times.
    public static let minDrainDuration = Duration.milliseconds(300)

    /// False once the node is out of service and has finished its last request, so that it can be turned off.
    public var isBusy: Bool { drain.isBusy }

    /// Whether the daemon should report its counts. This sets no deadline, because it needn't wake the daemon.
    public func isDrainReportDue(at now: Instant) -> Bool {
        drain.lastReport.at.advanced(by: DrainProgress.reportInterval) <= now
    }

    /// Reports the number of requests in flight.
    /// - Returns: Whether ``isBusy`` has changed. Peers learn of it through the next ``ShareCapability``.
    public mutating func reportRequestsInFlight(_ count: @autoclosure () -> Int, at now: Instant) -> Bool {
        // The web server needs a moment to count its requests, so the first report of a drain is ignored.
        let isCounted = isDraining && drain.lastReport.wasDraining
        let wasBusy = drain.isBusy
        drain.lastReport = (now, isDraining)
        drain.isBusy = !isCounted || count() > 0
        return drain.isBusy != wasBusy
    }

    /// Starts draining connections for a graceful stop, while other nodes take new clients. Call it before `stop`.
    /// - Returns: Nil if there is nothing to wait for, because peers send no connections here.
    public mutating func startShutdownDrain(at now: Instant) -> [Action]? {
        guard isSharing || servesAppsToPeers else { return nil }
        drain.shutdownStartedAt = now
        return reconcileActions(at: now)
    }

    /// Reports the open connections to the floating addresses (nil if unknown) and the peers' tunnels to local apps.
    /// The shutdown drain ends when there are none.
    public mutating func reportOpenConnections(
        _ count: Int?, tunnels: @autoclosure () -> Int, at now: Instant
    ) -> [Action] {
        guard let since = drain.shutdownStartedAt, since.advanced(by: Self.minDrainDuration) <= now,
            count == 0, tunnels() == 0
        else { return [] }
        drain.shutdownStartedAt = nil
        return reconcileActions(at: now)
    }
}
