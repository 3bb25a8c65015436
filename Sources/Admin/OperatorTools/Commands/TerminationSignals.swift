internal import Glibc
package import Settings

/// Protects work that must not be interrupted, because that would leave secrets behind in temporary files.
package enum TerminationSignals {
    package static let signals = [SIGINT, SIGQUIT, SIGTERM, SIGHUP]

    /// Runs `work` with these signals ignored, not deferred: the work takes only seconds and then reports its result.
    package static func withSignalsIgnored<Result>(
        _ work: () async throws(FileEditError) -> Result
    ) async throws(FileEditError) -> Result {
        var ignoreAction = sigaction()
        ignoreAction.__sigaction_handler.sa_handler = SIG_IGN
        let previous = signals.map { number in
            var previous = sigaction()
            sigaction(number, &ignoreAction, &previous)
            return previous
        }
        defer {
            for (number, action) in zip(signals, previous) {
                var action = action
                sigaction(number, &action, nil)
            }
        }
        return try await work()
    }
}
