internal import Releases
internal import Wire

/// How the program of an app gets from one release to the next on this node. It touches nothing: it is told how things are, and says
/// what to do.
struct ProgramUpdate {
    /// How things are.
    struct View {
        /// The release that all nodes are to run; nil if the app's program is not ours to run any more.
        var wanted: ReleaseID?
        /// How many nodes come before this one and are yet to change.
        var ahead = 0
        /// Whether another node has refused it, and may be about to take it back.
        var isRefusedElsewhere = false
        /// How many requests the running program is answering, for the visitors of any node.
        var load = 0
        /// Whether requests wait for the new program, because no other copy can answer.
        var isAwaited = false
        /// Whether the settings say something else than when it was started.
        var isStale = false
        /// Whether the system has started what was wanted last.
        var isStarted = false
        /// Since when the program has answered its check each time; nil if it hasn't.
        var wellSince: Instant?
        /// How long it may take until it does.
        var startTimeout = Duration.seconds(60)
    }

    enum Step: Equatable {
        /// Bring this onto the disk; then call ``unpacked(_:at:)``, or ``refuse(_:)``.
        case unpack(ReleaseID)
        /// Let other nodes answer for the app while this one changes its program.
        case rest
        /// Run this release. If that fails, call ``refuse(_:)``.
        case start(ReleaseID)
        /// All is well: answer for the app again.
        case settle(ReleaseID)
        /// It doesn't get well. The one before it runs again, if there is one.
        case goBack(from: ReleaseID, to: ReleaseID?)
        /// The program is to run no more.
        case clear
    }

    private enum Phase {
        case settled
        case waiting(ReleaseID, since: Instant, ahead: Int)
        case resting(ReleaseID, since: Instant)
        case starting(ReleaseID, since: Instant)
        /// The release before runs again.
        case returning(since: Instant)
    }

    private var phase = Phase.settled
    /// The last release that was well.
    private(set) var current: ReleaseID?
    /// The one that didn't get well: it isn't tried again until another one was wanted.
    private var refused: ReleaseID? { didSet { lastRefused = refused ?? lastRefused } }
    /// The same, until another one is tried: people want to know.
    private(set) var lastRefused: ReleaseID?

    /// How long the next of the nodes ahead may take beside its program's start, and this one's last requests; less if others wait
    /// meanwhile, for a WebSocket never ends.
    private static let patience = (turn: Duration.seconds(60), load: Duration.seconds(10), awaited: Duration.seconds(2))
    /// How long it takes until the others have heard that this copy rests, and that a release was taken back.
    private static let news = (rest: Duration.milliseconds(500), refusal: Duration.seconds(5))
    /// How long a new program must have answered its check each time.
    private static let proof = Duration.seconds(3)

    init(current: ReleaseID?) { self.current = current }

    /// Whether something is under way.
    var isBusy: Bool { if case .settled = phase { false } else { true } }

    /// What to do next; nil for nothing now.
    mutating func next(_ view: View, at now: Instant) -> Step? {
        if view.wanted != refused { refused = nil }
        switch phase {
        case .settled:
            guard let wanted = view.wanted else {
                defer { current = nil }
                return current == nil ? nil : .clear
            }
            return wanted == refused || wanted == current && !view.isStale ? nil : .unpack(wanted)
        case .waiting(let release, let since, let ahead):
            guard view.wanted == release else {
                phase = .settled
                return next(view, at: now)
            }
            guard view.ahead == ahead else {
                // The others get on.
                phase = .waiting(release, since: now, ahead: view.ahead)
                return next(view, at: now)
            }
            if view.isRefusedElsewhere, now < since.advanced(by: Self.news.refusal) { return nil }
            let limit = Self.patience.turn + view.startTimeout
            guard view.ahead == 0 || now >= since.advanced(by: limit) else { return nil }
            phase = .resting(release, since: now)
            return current == nil ? next(view, at: now) : .rest
        case .resting(let release, let since):
            if let current, view.wanted != release {
                phase = .settled
                return .settle(current)
            }
            let limit = view.load == 0 ? Self.news.rest : view.isAwaited ? Self.patience.awaited : Self.patience.load
            guard current == nil || now >= since.advanced(by: limit) else { return nil }
            phase = .starting(release, since: now)
            return .start(release)
        case .starting(let release, let since):
            // One that has begun to answer in time may finish its proof. One that nobody wants any more isn't waited for.
            let isSilent = view.wellSince == nil
            let limit = view.startTimeout + (isSilent ? .zero : Self.proof)
            let isOver = now >= since.advanced(by: limit) || isSilent && view.wanted != release
            if isProven(view, since, now) || isOver && release == current {
                (phase, current) = (.settled, release)
                return .settle(release)
            }
            guard isOver else { return nil }
            if view.wanted == release { refused = release }
            phase = current == nil ? .settled : .returning(since: now)
            return .goBack(from: release, to: current)
        case .returning(let since):
            guard isProven(view, since, now) || now >= since.advanced(by: view.startTimeout) else { return nil }
            phase = .settled
            return current.map { .settle($0) }
        }
    }

    private func isProven(_ view: View, _ since: Instant, _ now: Instant) -> Bool {
        guard view.isStarted, let well = view.wellSince else { return false }
        return max(well, since).advanced(by: Self.proof) <= now
    }

    /// The release is on the disk.
    mutating func unpacked(_ release: ReleaseID, at now: Instant) {
        if release != current { lastRefused = nil }
        phase = .waiting(release, since: now, ahead: 0)
    }

    /// It can't be brought there, or not started.
    mutating func refuse(_ release: ReleaseID) { (refused, phase) = (release, .settled) }
}
