internal import Wire

/// The intervals of alerting. All are multiples of the configured delay; the comments give them for 30 s.
struct AlertTiming: Sendable {
    /// How long a failure must last.
    let delay: Duration

    /// How often an alert is raised within `flapWindow` until it counts as flapping.
    static let flapCount = 3

    /// How long a subject must work until its alert is resolved: 30 s.
    var recovery: Duration { delay }
    /// The period in which raises are counted: 1 h.
    var flapWindow: Duration { delay * 120 }
    /// `recovery` for a flapping alert: 30 min.
    var flapRecovery: Duration { delay * 60 }
    /// How long links to other homes get to come back after this home was offline: 2 min.
    var linkRecovery: Duration { delay * 4 }
    /// How long a change waits for others to share its message: 5 s.
    var groupingWindow: Duration { min(delay / 6, .seconds(30)) }
    /// The min time between two messages to a target: 30 s.
    var messageInterval: Duration { min(delay, .seconds(60)) }

    /// The backoff after this many consecutive failures: it doubles from 5 s to 5 min.
    func backoff(afterFailures count: Int) -> Duration {
        Backoff(from: groupingWindow, to: min(delay * 10, .seconds(300))).delay(doublings: count - 1)
    }
}
