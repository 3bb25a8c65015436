internal import Releases
internal import Wire

/// The state machine that moves one app's program to a new release on this node. It does no I/O: it takes inputs and
/// returns the next step.
struct RollingUpdate {
    /// The observed state on which the next step depends.
    struct Inputs {
        /// The release that all nodes should run; nil if Bramble no longer manages the app's program.
        var desired: ReleaseID?
        /// The number of nodes that update before this node and have not finished.
        var nodesAhead = 0
        /// Whether another node has rejected the release and may be about to roll it back.
        var isRejectedElsewhere = false
        /// The number of requests that the running program is handling, from all nodes.
        var requestsInFlight = 0
        /// Whether requests are queued for the new program because no other upstream is healthy.
        var hasQueuedRequests = false
        /// Whether the app's settings have changed since the program was started.
        var hasStaleEnvironment = false
        /// Whether the system has started the most recently requested release.
        var isStarted = false
        /// The start of the current run of successful health checks; nil if there is none.
        var healthySince: Instant?
        /// How long a new program may take to pass its first health check.
        var startTimeout = Duration.seconds(60)
    }

    enum Step: Equatable {
        /// Unpack the release, then call ``didUnpack(_:at:)`` or ``reject(_:)``.
        case unpack(ReleaseID)
        /// Drain the local instance, so that other nodes serve the app during the update.
        case drain
        /// Start the release. If that fails, call ``reject(_:)``.
        case start(ReleaseID)
        /// Keep the release and put the local instance back into service.
        case commit(ReleaseID)
        /// The new release did not become healthy: restart the previous one, if there is one.
        case rollBack(from: ReleaseID, to: ReleaseID?)
        /// Stop the program and delete its files.
        case uninstall
    }

    private enum Phase {
        case idle
        case awaitingTurn(ReleaseID, since: Instant, nodesAhead: Int)
        case draining(ReleaseID, since: Instant)
        case starting(ReleaseID, since: Instant)
        /// The previous release is starting again.
        case rollingBack(since: Instant)
    }

    private var phase = Phase.idle
    /// The last known good release.
    private(set) var current: ReleaseID?
    /// The release that failed. It is not retried until the desired release has changed.
    private var rejected: ReleaseID? { didSet { lastRejected = rejected ?? lastRejected } }
    /// The last release that failed, kept for the status report until another new release is unpacked.
    private(set) var lastRejected: ReleaseID?

    /// `turn` is how long the next node in line may take, on top of the start timeout. `load` is how long in-flight
    /// requests may take to drain, or `awaited` if requests are queued meanwhile: a WebSocket never finishes.
    private static let timeouts = (turn: Duration.seconds(60), load: Duration.seconds(10), awaited: Duration.seconds(2))
    /// How long the other nodes need to learn of a drain (`rest`) and of a rollback (`refusal`).
    private static let gossipDelay = (rest: Duration.milliseconds(500), refusal: Duration.seconds(5))
    /// How long a new program must pass every health check before it counts as good.
    private static let minHealthyTime = Duration.seconds(3)

    init(current: ReleaseID?) { self.current = current }

    /// Whether an update is in progress.
    var isBusy: Bool { if case .idle = phase { false } else { true } }

    /// Advances the state machine and returns the step to execute; nil if none is due.
    mutating func nextStep(_ inputs: Inputs, at now: Instant) -> Step? {
        if inputs.desired != rejected { rejected = nil }
        switch phase {
        case .idle:
            guard let desired = inputs.desired else {
                defer { current = nil }
                return current == nil ? nil : .uninstall
            }
            return desired == rejected || desired == current && !inputs.hasStaleEnvironment ? nil : .unpack(desired)
        case .awaitingTurn(let release, let since, let nodesAhead):
            guard inputs.desired == release else {
                phase = .idle
                return nextStep(inputs, at: now)
            }
            guard inputs.nodesAhead == nodesAhead else {
                // The nodes ahead are making progress, so the timeout restarts.
                phase = .awaitingTurn(release, since: now, nodesAhead: inputs.nodesAhead)
                return nextStep(inputs, at: now)
            }
            if inputs.isRejectedElsewhere, now < since.advanced(by: Self.gossipDelay.refusal) { return nil }
            let limit = Self.timeouts.turn + inputs.startTimeout
            guard inputs.nodesAhead == 0 || now >= since.advanced(by: limit) else { return nil }
            phase = .draining(release, since: now)
            return current == nil ? nextStep(inputs, at: now) : .drain
        case .draining(let release, let since):
            if let current, inputs.desired != release {
                phase = .idle
                return .commit(current)
            }
            let limit =
                inputs.requestsInFlight == 0
                ? Self.gossipDelay.rest : inputs.hasQueuedRequests ? Self.timeouts.awaited : Self.timeouts.load
            guard current == nil || now >= since.advanced(by: limit) else { return nil }
            phase = .starting(release, since: now)
            return .start(release)
        case .starting(let release, let since):
            // A program that became healthy in time may complete `minHealthyTime`. An unhealthy one that is no longer
            // desired is abandoned at once.
            let isUnhealthy = inputs.healthySince == nil
            let limit = inputs.startTimeout + (isUnhealthy ? .zero : Self.minHealthyTime)
            let shouldStopWaiting = now >= since.advanced(by: limit) || isUnhealthy && inputs.desired != release
            if isStable(inputs, since, now) || shouldStopWaiting && release == current {
                (phase, current) = (.idle, release)
                return .commit(release)
            }
            guard shouldStopWaiting else { return nil }
            if inputs.desired == release { rejected = release }
            phase = current == nil ? .idle : .rollingBack(since: now)
            return .rollBack(from: release, to: current)
        case .rollingBack(let since):
            guard isStable(inputs, since, now) || now >= since.advanced(by: inputs.startTimeout) else { return nil }
            phase = .idle
            return current.map { .commit($0) }
        }
    }

    private func isStable(_ inputs: Inputs, _ since: Instant, _ now: Instant) -> Bool {
        guard inputs.isStarted, let healthySince = inputs.healthySince else { return false }
        return max(healthySince, since).advanced(by: Self.minHealthyTime) <= now
    }

    /// Records that the release has been unpacked.
    mutating func didUnpack(_ release: ReleaseID, at now: Instant) {
        if release != current { lastRejected = nil }
        phase = .awaitingTurn(release, since: now, nodesAhead: 0)
    }

    /// Records that the release could not be unpacked or started.
    mutating func reject(_ release: ReleaseID) { (rejected, phase) = (release, .idle) }
}
