internal import Releases
internal import Wire

/// How the program of an app gets from one release to the next on this node. It touches nothing: it is told how things are, and says
/// what to do.
struct RollingUpdate {
    /// How things are.
    struct Inputs {
        /// The release that all nodes are to run; nil if the app's program is not ours to run any more.
        var desired: ReleaseID?
        /// How many nodes come before this one and are yet to change.
        var nodesAhead = 0
        /// Whether another node has refused it, and may be about to take it back.
        var isRejectedElsewhere = false
        /// How many requests the running program is answering, for the visitors of any node.
        var requestsInFlight = 0
        /// Whether requests wait for the new program, because no other copy can answer.
        var hasQueuedRequests = false
        /// Whether the settings say something else than when it was started.
        var hasStaleEnvironment = false
        /// Whether the system has started what was wanted last.
        var isStarted = false
        /// Since when the program has answered its check each time; nil if it hasn't.
        var healthySince: Instant?
        /// How long it may take until it does.
        var startTimeout = Duration.seconds(60)
    }

    enum Step: Equatable {
        /// Bring this onto the disk; then call ``didUnpack(_:at:)``, or ``refuse(_:)``.
        case unpack(ReleaseID)
        /// Let other nodes answer for the app while this one changes its program.
        case drain
        /// Run this release. If that fails, call ``refuse(_:)``.
        case start(ReleaseID)
        /// All is well: answer for the app again.
        case commit(ReleaseID)
        /// It doesn't get well. The one before it runs again, if there is one.
        case rollBack(from: ReleaseID, to: ReleaseID?)
        /// The program is to run no more.
        case uninstall
    }

    private enum Phase {
        case idle
        case awaitingTurn(ReleaseID, since: Instant, nodesAhead: Int)
        case draining(ReleaseID, since: Instant)
        case starting(ReleaseID, since: Instant)
        /// The release before runs again.
        case rollingBack(since: Instant)
    }

    private var phase = Phase.idle
    /// The last release that was well.
    private(set) var current: ReleaseID?
    /// The one that didn't get well: it isn't tried again until another one was wanted.
    private var rejected: ReleaseID? { didSet { lastRejected = rejected ?? lastRejected } }
    /// The same, until another one is tried: people want to know.
    private(set) var lastRejected: ReleaseID?

    /// How long the next of the nodes ahead may take beside its program's start, and this one's last requests; less if others wait
    /// meanwhile, for a WebSocket never ends.
    private static let timeouts = (turn: Duration.seconds(60), load: Duration.seconds(10), awaited: Duration.seconds(2))
    /// How long it takes until the others have heard that this copy rests, and that a release was taken back.
    private static let gossipDelay = (rest: Duration.milliseconds(500), refusal: Duration.seconds(5))
    /// How long a new program must have answered its check each time.
    private static let minHealthyTime = Duration.seconds(3)

    init(current: ReleaseID?) { self.current = current }

    /// Whether something is under way.
    var isBusy: Bool { if case .idle = phase { false } else { true } }

    /// What to do next; nil for nothing now.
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
                // The others get on.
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
            // One that has begun to answer in time may finish its proof. One that nobody wants any more isn't waited for.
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

    /// The release is on the disk.
    mutating func didUnpack(_ release: ReleaseID, at now: Instant) {
        if release != current { lastRejected = nil }
        phase = .awaitingTurn(release, since: now, nodesAhead: 0)
    }

    /// It can't be brought there, or not started.
    mutating func reject(_ release: ReleaseID) { (rejected, phase) = (release, .idle) }
}
