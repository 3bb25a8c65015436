public import Wire

/// The progress of a node that finishes its clients' work, because it is out of service or stopping.
struct DrainProgress: Sendable {
    /// False once the node is out of service and has finished its last request.
    var isBusy = true
    /// When the requests in flight were last reported, and whether the node was draining then.
    var lastReport = (at: Instant.zero, wasDraining: false)
    /// When the shutdown drain started; nil unless it is in progress. The node stays a member until it ends.
    var shutdownStartedAt: Instant?
    /// When a graceful stop ends even if it is incomplete; nil until a stop is requested.
    var stopDeadline: Instant?

    static let reportInterval = Duration.milliseconds(100)
    /// How long the node may take to hand over at shutdown. It asks three members one after another, one per
    /// advertisement interval; fewer if the interval is long.
    static let handoverTimeout = Duration.seconds(1)
}

/// Decides when a drain or a graceful stop is finished, from the counts that the daemon reports.
///
/// Counts that cost the daemon a lock are autoclosures, evaluated only if they affect the decision.
extension Node {
    /// The minimum time to wait for clients that haven't learned that an address or its load has moved. By then a
    /// successor has announced the address three times.
    public static let minDrainDuration = Duration.milliseconds(300)
    /// Extra time after the drain timeout, when the web server closes its remaining connections and still needs the
    /// floating address.
    public static let drainCloseMargin = Duration.milliseconds(200)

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

    /// Sets the deadline of a graceful stop, and starts draining connections while other nodes take new clients. Call
    /// it before `stop`.
    /// - Returns: Nil if there is nothing to drain, because peers send no connections here.
    public mutating func prepareToStop(drainTimeout: Duration, at now: Instant) -> [Action]? {
        drain.stopDeadline = now.advanced(by: DrainProgress.handoverTimeout)
        guard isSharing || servesAppsToPeers else { return nil }
        drain.shutdownStartedAt = now
        postponeStop(until: now.advanced(by: drainTimeout + Self.drainCloseMargin))
        return reconcileActions(at: now)
    }

    /// Gives a stop in progress at least until `deadline`, for an address that has moved but still has connections.
    public mutating func postponeStop(until deadline: Instant) {
        drain.stopDeadline = drain.stopDeadline.map { max($0, deadline) }
    }

    /// When to check ``hasStopTimedOut(at:)``; nil until a stop is requested. It is not part of ``nextDeadline``,
    /// because it still applies while the daemon finishes the connections of a node that has stopped.
    public var stopDeadline: Instant? { drain.stopDeadline }

    /// Whether a graceful stop has run out of time. The caller must then call ``stopNow(at:)`` and exit.
    public func hasStopTimedOut(at now: Instant) -> Bool { drain.stopDeadline.map { $0 <= now } ?? false }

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
