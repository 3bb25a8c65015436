public import HomeRecords
public import Wire

/// An address to probe as a visitor would.
public struct ProbeTarget: Hashable, Sendable {
    /// The home that must answer; nil if any other linked home will do.
    public let home: HomeID?
    /// The public address.
    public let address: IPAddress
}

/// Schedules probes and keeps their results.
struct ProbeTracker: Sendable {
    /// The history of one target.
    struct State: Sendable {
        let target: ProbeTarget
        /// The number of failed probes in a row.
        var failures = 0
        /// Since when the target has worked, apart from failures below the threshold.
        var workingSince: Instant?
        /// When the last successful probe started.
        var succeededAt: Instant?
        /// When the first of the failed probes started.
        var failingSince: Instant?
        /// When the home first reported, while its probes were failing, that it serves.
        var reportedAt: Instant?
        /// Whether probes failed both before and after such a report. Then the home is online, but can't be reached.
        var isClosed = false
        var startedAt: Instant?
        var isRunning = false

        var works: Bool { failures == 0 && succeededAt != nil }
        var isFailing: Bool { failures >= FailoverTiming.failureThreshold }
    }

    private var states: [State] = []

    subscript(target: ProbeTarget) -> State { states.first { $0.target == target } ?? State(target: target) }

    /// The results that are clear, for the other homes.
    var observations: [FailoverReport.Observation] {
        states.filter { $0.works || $0.isFailing }.map { .init(target: $0.target, works: $0.works) }
    }

    /// Forgets all other targets, and returns the probes to start now. A target may be listed twice.
    mutating func schedule(_ wanted: [(target: ProbeTarget, interval: Duration)], at now: Instant) -> [ProbeTarget] {
        states.removeAll { state in !state.isRunning && !wanted.contains { $0.target == state.target } }
        var due: [ProbeTarget] = []
        for (target, interval) in wanted {
            let index = states.firstIndex { $0.target == target } ?? states.count
            if index == states.count { states.append(State(target: target)) }
            let state = states[index]
            let isUnclear = state.isFailing ? state.reportedAt != nil && !state.isClosed : state.failures > 0
            let wait = isUnclear ? FailoverTiming.probeInterval : interval
            guard !state.isRunning, state.startedAt.map({ $0.duration(to: now) >= wait }) ?? true else { continue }
            (states[index].isRunning, states[index].startedAt) = (true, now)
            due.append(target)
        }
        return due
    }

    mutating func finish(_ target: ProbeTarget, works: Bool) {
        guard let index = states.firstIndex(where: { $0.target == target }), let start = states[index].startedAt else {
            return
        }
        var state = states[index]
        if works {
            state = State(
                target: target, workingSince: state.workingSince ?? start, succeededAt: start, startedAt: start)
        } else {
            (state.failures, state.failingSince, state.isRunning) = (
                state.failures + 1, state.failingSince ?? start, false
            )
            if state.isFailing { state.workingSince = nil }
            if let reportedAt = state.reportedAt, reportedAt < start { state.isClosed = true }
        }
        states[index] = state
    }

    /// Takes note that a home has just said that it serves.
    mutating func noteReport(from home: HomeID, at now: Instant) {
        for index in states.indices where states[index].target.home == home && states[index].isFailing {
            states[index].reportedAt = states[index].reportedAt ?? now
        }
    }
}
