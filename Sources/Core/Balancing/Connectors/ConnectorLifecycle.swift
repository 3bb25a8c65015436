public import Wire

/// The state machine that starts, restarts and stops one tunnel's connector on this node.
///
/// A ready connector changes to a new launch only in its turn, and the turn ends when the new one is ready. So a bad
/// token or program stops at the first node.
public struct ConnectorLifecycle: Sendable {
    /// What the node's state asks of its connectors.
    public enum Demand: Sendable {
        /// The node serves.
        case run
        /// The node can still answer, so the connector stops after its requests.
        case drain
        /// The node can't serve, so the connector stops at once.
        case halt
    }

    /// The observed state on which the next order depends.
    public struct Inputs: Sendable {
        /// What the node's state asks for.
        public var demand = Demand.halt
        /// What should run; nil if that can't be started now. A running connector is then left alone.
        public var launch: ConnectorLaunch?
        /// Whether the connector's process exists, or has been ordered.
        public var isRunning = false
        /// Whether the connector is ready for visitors.
        public var isReady = false
        /// Whether the web server has requests in flight that may have come through the connector.
        public var isBusy = false
        /// Whether another node restarts its connector before this one.
        public var isPeerAhead = false
        /// How long requests may take to finish.
        public var drainTimeout = Duration.seconds(10)

        /// Creates the inputs of a node that can't serve.
        public init() {}
    }

    /// An order for the connector's supervisor.
    public enum Order: Hashable, Sendable, Codable {
        /// Start the connector.
        case start(ConnectorLaunch)
        /// Send SIGTERM to its process group.
        case terminate
        /// Send SIGKILL to its process group.
        case kill
    }

    private enum Phase {
        case idle
        case running
        /// Waiting for a moment without requests, before SIGTERM.
        case finishing(deadline: Instant)
        case terminating(deadline: Instant)
        case killed
    }

    /// The launch of the connector that runs; nil if none does.
    public private(set) var current: ConnectorLaunch?
    private var phase = Phase.idle
    /// The launch that has exited by itself, how often in a row, and when it may start again.
    private var failure: (launch: ConnectorLaunch, count: Int, retryAt: Instant)?
    private var startedAt = Instant.zero
    /// When the web server was last busy, or the phase began if that was later.
    private var lastBusyAt = Instant.zero
    private var waitingSince: Instant?
    private var hasTurn = false
    private var notReadySince: Instant?
    private var isReady = false

    /// How long the other nodes need to hear that this one waits.
    private static let gossipDelay = Duration.milliseconds(1500)
    /// How long the web server must be idle before each signal, because the connector may have buffered responses.
    private static let idleTime = (beforeTerminate: Duration.milliseconds(750), beforeKill: Duration.seconds(2))
    private static let backoff = Backoff(from: .seconds(1), to: .seconds(30))
    /// How long a connector may be not ready before it needs attention.
    private static let attentionDelay = Duration.seconds(10)

    /// Creates the state of a connector that doesn't run.
    public init() {}

    /// The longest time from the demand to stop until SIGKILL.
    public static func maxStopDuration(drainTimeout: Duration) -> Duration { drainTimeout + idleTime.beforeKill }

    /// The connector's state. The caller knows why a stopped one can't start.
    public func report(of tunnel: String, at now: Instant) -> ConnectorReport {
        let state: ConnectorReport.State =
            switch phase {
            case .idle: failure == nil ? .stopped : .failed
            case .running: isReady ? .connected : .connecting
            case .finishing, .terminating, .killed: .stopping
            }
        return ConnectorReport(
            tunnel: tunnel, state: state, update: hasTurn ? .inProgress : waitingSince == nil ? .idle : .waiting,
            needsAttention: notReadySince.map { $0.duration(to: now) >= Self.attentionDelay } ?? false)
    }

    /// Advances the state machine, and returns the order that is due, if any.
    public mutating func advance(_ inputs: Inputs, at now: Instant) -> Order? {
        if inputs.isBusy { lastBusyAt = now }
        if current != nil, !inputs.isRunning { didExit(at: now) }
        if inputs.demand != .run { (failure, hasTurn, waitingSince) = (nil, false, nil) }
        let order = nextOrder(inputs, at: now)
        isReady = inputs.isReady && inputs.isRunning
        let isStopping = if case .idle = phase { false } else if case .running = phase { false } else { true }
        notReadySince = inputs.demand != .run || isReady || isStopping ? nil : notReadySince ?? now
        return order
    }

    private mutating func nextOrder(_ inputs: Inputs, at now: Instant) -> Order? {
        switch phase {
        case .idle:
            guard inputs.demand == .run, let launch = inputs.launch else { return nil }
            if failure?.launch != launch { failure = nil }
            if let failure, now < failure.retryAt { return nil }
            (phase, current, startedAt) = (.running, launch, now)
            return .start(launch)
        case .running:
            guard inputs.demand != .run || shouldRestart(inputs, at: now) else { return nil }
            (phase, lastBusyAt) = (.finishing(deadline: now.advanced(by: inputs.drainTimeout)), now)
            return nextOrder(inputs, at: now)
        case .finishing(let deadline):
            let isIdle = lastBusyAt.duration(to: now) >= Self.idleTime.beforeTerminate
            guard inputs.demand == .halt || current?.stopsGracefully == true || isIdle || deadline <= now else {
                return nil
            }
            (phase, lastBusyAt) = (.terminating(deadline: deadline.advanced(by: Self.idleTime.beforeKill)), now)
            return .terminate
        case .terminating(let deadline):
            // cloudflared may stay for its whole grace period, although it has nothing left to do.
            guard lastBusyAt.duration(to: now) >= Self.idleTime.beforeKill || deadline <= now else { return nil }
            phase = .killed
            return .kill
        case .killed: return nil
        }
    }

    /// Whether the running connector is outdated and may be replaced now.
    private mutating func shouldRestart(_ inputs: Inputs, at now: Instant) -> Bool {
        guard let launch = inputs.launch, launch != current else {
            waitingSince = nil
            if inputs.isReady { hasTurn = false }
            return false
        }
        // A connector that isn't ready, or whose port has closed, has no visitors to lose.
        if inputs.isReady, launch.port == current?.port, !hasTurn {
            let since = waitingSince ?? now
            waitingSince = since
            guard since.duration(to: now) >= Self.gossipDelay, !inputs.isPeerAhead else { return false }
            hasTurn = true
        }
        waitingSince = nil
        return true
    }

    private mutating func didExit(at now: Instant) {
        if case .running = phase, let current {
            let count = startedAt.duration(to: now) >= Self.backoff.limit ? 1 : (failure?.count ?? 0) + 1
            failure = (current, count, now.advanced(by: Self.backoff.delay(doublings: count - 1)))
        } else {
            failure = nil
        }
        (phase, current, waitingSince) = (.idle, nil, nil)
    }
}
