internal import Wire

/// The exponential backoff after failed tasks.
struct TaskBackoff: Sendable {
    /// The task that failed last, and why.
    private(set) var task: RolloutTask?
    private(set) var error = ""
    private var delay = Duration.zero
    private var end: Instant?

    func isWaiting(at now: Instant) -> Bool { end.map { now < $0 } ?? false }

    mutating func fail(_ task: RolloutTask, error: String, firstDelay: Duration, at now: Instant) {
        let limit: Duration =
            switch task {
            case .confirm, .revert: firstDelay
            case .fetch: .seconds(600)
            // Each attempt drains the node and writes to its card.
            case .install, .restart: .seconds(24 * 3600)
            }
        delay = task == self.task ? min(delay * 3, limit) : firstDelay
        (self.task, self.error, end) = (task, error.clipped(), now.advanced(by: delay))
    }
}
