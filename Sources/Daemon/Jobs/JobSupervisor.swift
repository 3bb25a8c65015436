internal import FeatureKit
internal import Logging
internal import Settings
internal import Wire

/// Restarts a job that throws, and reports that as a fault of this node. The other jobs and the site go on.
struct JobSupervisor: Sendable {
    let feature: String
    let daemonState: DaemonState
    let logger: Logger
    /// The delays before a restart. A run that lasts as long as the longest one ends the fault.
    var backoff = Backoff(from: .seconds(1), to: .seconds(60))

    /// Runs `body` until it returns or the task is cancelled.
    func run(_ body: @escaping @Sendable () async throws -> Void) async {
        var (backoff, fault) = (backoff, String?.none)
        defer { clear(fault) }
        while true {
            let start = ContinuousClock.now
            do { return try await run(body, ending: fault) } catch {
                guard !Task.isCancelled else { return }
                if start.duration(to: .now) >= backoff.limit { backoff.reset() }
                let message =
                    "The feature \"\(feature)\" has failed, and is restarted: \(TerminalText.escape("\(error)")). "
                    + "Your site still works. If this lasts, please report it."
                if message != fault { clear(fault) }
                fault = message
                daemonState.reportFault(message, to: logger)
            }
            guard await sleepUnlessCancelled(backoff.next()) else { return }
        }
    }

    private func run(_ body: @Sendable () async throws -> Void, ending fault: String?) async throws {
        guard let fault else { return try await body() }
        try await withThrowingTaskGroup { group in
            group.addTask { if await sleepUnlessCancelled(backoff.limit) { clear(fault) } }
            defer { group.cancelAll() }
            try await body()
        }
    }

    private func clear(_ fault: String?) { if let fault { daemonState.clearFault(startingWith: fault) } }
}
