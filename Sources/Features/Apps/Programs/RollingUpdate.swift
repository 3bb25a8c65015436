internal import Balancing
internal import FeatureKit
internal import Releases
internal import Wire

/// The state machine that moves one app's program to a new release or a new environment on this node. It does no
/// I/O: it takes inputs and returns the next step.
struct RollingUpdate {
    /// The observed state on which the next step depends.
    struct Inputs {
        /// The release that all nodes should run; nil if Bramble no longer manages the app's program.
        var desired: ReleaseID?
        /// The number of nodes that update before this node and have not finished.
        var nodesAhead = 0
        /// Whether the update doesn't hold the `RestartLock`.
        var lacksLock = false
        /// Whether another node has rejected the release and may be about to roll it back.
        var isRejectedElsewhere = false
        /// The number of requests that the running program is handling, from all nodes.
        var requestsInFlight = 0
        /// Whether requests are queued for the new program because no other upstream is healthy.
        var hasQueuedRequests = false
        /// Whether the app's settings have changed since the program was started.
        var hasStaleEnvironment = false
        /// The environment that the settings ask for.
        var environment: ProgramEnvironment?
        /// Whether the program didn't become healthy with that environment on another node.
        var isEnvironmentRejectedElsewhere = false
        /// Whether systemd has started the most recently requested release.
        var isStarted = false
        /// The start of the current run of successful health checks; nil if there is none.
        var healthySince: Instant?
        /// How long a new program may take to pass its first health check.
        var startTimeout = Duration.seconds(60)
    }

    enum Step: Equatable {
        /// Unpack the release, then call ``didUnpack(_:at:)``, ``postpone(_:at:)`` or ``reject(_:)``.
        case unpack(ReleaseID)
        /// Drain the local instance, so that other nodes serve the app during the update.
        case drain
        /// Start the release. If that fails, call ``postpone(_:at:)`` or ``reject(_:)``.
        case start(ReleaseID)
        /// Keep the release and put the local instance back into service.
        case commit(ReleaseID)
        /// The program did not become healthy: restart the previous release, if any, with its environment.
        case rollBack(from: ReleaseID, to: ReleaseID?)
        /// Stop the program and delete its files.
        case uninstall
    }

    private enum Phase {
        case idle
        /// The release is unpacked, and other nodes update first.
        case awaitingNodesAhead(ReleaseID, since: Instant, nodesAhead: Int)
        case draining(ReleaseID, since: Instant)
        case starting(ReleaseID, since: Instant)
        /// The previous release is starting again.
        case rollingBack(since: Instant)
    }

    private var phase = Phase.idle
    /// The last known good release.
    private(set) var current: ReleaseID?
    /// The release that failed. It is not retried until the desired release has changed, or ``retryAt`` is due.
    private var rejected: ReleaseID? { didSet { lastRejected = rejected ?? lastRejected } }
    /// When to retry a release that this node couldn't unpack or start.
    private(set) var retryAt: Instant?
    /// The release that `backoff` counts for. Unlike `rejected`, it is kept during a retry.
    private var postponed: ReleaseID?
    private var backoff = Backoff(from: .seconds(5), to: .seconds(300))
    /// The last release that failed, kept for the status report until another new release is unpacked.
    private(set) var lastRejected: ReleaseID?
    /// The environment of the last start.
    private var startedEnvironment: ProgramEnvironment?
    /// The environment that failed. It is not retried until the settings have changed.
    private var rejectedEnvironment: ProgramEnvironment?
    /// Whether the program was healthy before it was drained. Otherwise its environment isn't worth going back to.
    private var wasHealthy = false
    /// Whether only the `RestartLock` keeps the update from draining the program.
    private var awaitsLock = false

    /// How long to wait for each node that updates before this one, on top of the start timeout.
    private static let nodeAheadTimeout = Duration.seconds(60)
    /// How long in-flight requests may take to finish; a WebSocket never does. Shorter if new requests are queued.
    static let drainTimeout = (normal: Duration.seconds(10), withQueue: Duration.seconds(2))
    /// How long the other nodes need to learn of a drain and of a rollback.
    static let gossipDelay = (drain: Duration.milliseconds(500), rollback: Duration.seconds(5))
    /// How long a new program must pass every health check before it counts as good.
    private static let minHealthyTime = Duration.seconds(3)

    init(current: ReleaseID?) { self.current = current }

    /// Whether an update is in progress.
    var isBusy: Bool { if case .idle = phase { false } else { true } }

    /// Whether the update has taken a program out of service.
    var isOutOfService: Bool {
        switch phase {
        case .idle, .awaitingNodesAhead: false
        case .draining, .starting, .rollingBack: current != nil
        }
    }

    /// Whether the update must request or keep the `RestartLock`.
    var needsLock: Bool { awaitsLock || isOutOfService }

    /// What the other nodes must know to take turns with this one.
    var restart: ProgramReport.Restart {
        guard rejectedEnvironment == nil else { return .failed }
        return switch phase {
        case .idle: .idle
        case .awaitingNodesAhead(let release, _, _): release == current ? .waiting : .idle
        case .draining, .starting, .rollingBack: current == nil ? .idle : .inProgress
        }
    }

    /// Advances the state machine and returns the step to execute; nil if none is due.
    mutating func nextStep(_ inputs: Inputs, at now: Instant) -> Step? {
        awaitsLock = false
        if inputs.desired != rejected { (rejected, retryAt) = (nil, nil) }
        if inputs.desired != postponed { backoff.reset() }
        if let retryAt, now >= retryAt, !isBusy { rejected = nil }
        if inputs.environment != rejectedEnvironment { rejectedEnvironment = nil }
        var inputs = inputs
        // The release that runs instead of a rejected one still gets new settings.
        if rejected != nil, let current { inputs.desired = current }
        return advance(inputs, at: now)
    }

    private mutating func advance(_ inputs: Inputs, at now: Instant) -> Step? {
        switch phase {
        case .idle:
            if !inputs.hasStaleEnvironment { rejectedEnvironment = nil }
            guard let desired = inputs.desired else {
                defer { current = nil }
                return current == nil ? nil : .uninstall
            }
            let needsRestart = inputs.hasStaleEnvironment && rejectedEnvironment == nil
            return desired == rejected || desired == current && !needsRestart ? nil : .unpack(desired)
        case .awaitingNodesAhead(let release, let since, let nodesAhead):
            guard inputs.desired == release, release != current || inputs.hasStaleEnvironment else {
                phase = .idle
                return advance(inputs, at: now)
            }
            if release == current, inputs.isEnvironmentRejectedElsewhere {
                phase = .awaitingNodesAhead(release, since: now, nodesAhead: nodesAhead)
                return nil
            }
            guard inputs.nodesAhead == nodesAhead else {
                // The nodes ahead are making progress, so the timeout restarts.
                phase = .awaitingNodesAhead(release, since: now, nodesAhead: inputs.nodesAhead)
                return advance(inputs, at: now)
            }
            // All nodes get new settings at once, and must first hear who else is waiting.
            if release == current, now < since.advanced(by: Self.gossipDelay.drain) { return nil }
            if inputs.isRejectedElsewhere, now < since.advanced(by: Self.gossipDelay.rollback) { return nil }
            let timeout = Self.nodeAheadTimeout + inputs.startTimeout
            guard inputs.nodesAhead == 0 || now >= since.advanced(by: timeout) else { return nil }
            awaitsLock = current != nil && inputs.lacksLock
            if awaitsLock { return nil }
            (phase, wasHealthy) = (.draining(release, since: now), inputs.healthySince != nil)
            return current == nil ? advance(inputs, at: now) : .drain
        case .draining(let release, let since):
            if let current, inputs.desired != release {
                phase = .idle
                return .commit(current)
            }
            let timeout =
                inputs.requestsInFlight == 0
                ? Self.gossipDelay.drain
                : inputs.hasQueuedRequests ? Self.drainTimeout.withQueue : Self.drainTimeout.normal
            guard current == nil || now >= since.advanced(by: timeout) else { return nil }
            (phase, startedEnvironment) = (.starting(release, since: now), inputs.environment)
            return .start(release)
        case .starting(let release, let since):
            // A program that became healthy in time may complete `minHealthyTime`. An unhealthy one that is no longer
            // desired is abandoned at once.
            let isUnhealthy = inputs.healthySince == nil
            let timeout = inputs.startTimeout + (isUnhealthy ? .zero : Self.minHealthyTime)
            let isOutdated = inputs.desired != release || release == current && inputs.environment != startedEnvironment
            let shouldStopWaiting = now >= since.advanced(by: timeout) || isUnhealthy && isOutdated
            if isStable(inputs, since, now) || shouldStopWaiting && release == current && !wasHealthy {
                (phase, current) = (.idle, release)
                return .commit(release)
            }
            guard shouldStopWaiting else { return nil }
            if !isOutdated, release == current { rejectedEnvironment = startedEnvironment }
            if !isOutdated, release != current { rejected = release }
            phase = current == nil ? .idle : .rollingBack(since: now)
            return .rollBack(from: release, to: current)
        case .rollingBack(let since):
            guard isStable(inputs, since, now) || now >= since.advanced(by: inputs.startTimeout) else { return nil }
            phase = .idle
            return current.map { .commit($0) }
        }
    }

    /// Whether the program that was started at `since` has passed every health check for `minHealthyTime`.
    private func isStable(_ inputs: Inputs, _ since: Instant, _ now: Instant) -> Bool {
        guard inputs.isStarted, let healthySince = inputs.healthySince else { return false }
        return max(healthySince, since).advanced(by: Self.minHealthyTime) <= now
    }

    /// Records that the release has been unpacked.
    mutating func didUnpack(_ release: ReleaseID, at now: Instant) {
        if release != current { lastRejected = nil }
        phase = .awaitingNodesAhead(release, since: now, nodesAhead: 0)
    }

    /// Records that the current release could not be started with the new environment, and still runs with the old one.
    mutating func rejectEnvironment() { (rejectedEnvironment, phase) = (startedEnvironment, .idle) }

    /// Records that the release could not be unpacked or started.
    mutating func reject(_ release: ReleaseID) { (rejected, retryAt, phase) = (release, nil, .idle) }

    /// Schedules a retry of a release that a local fault, such as a full disk, kept from being unpacked or started.
    mutating func postpone(_ release: ReleaseID, at now: Instant) {
        var random = SeededGenerator(seed: UInt64(truncatingIfNeeded: now.nanoseconds))
        retryAt = now.advanced(by: backoff.next().addingJitter(using: &random))
        (rejected, postponed, phase) = (release, release, .idle)
    }
}
