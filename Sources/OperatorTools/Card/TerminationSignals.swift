internal import Glibc
internal import Settings

/// Work that a signal must not end halfway, for it would leave secrets where they do not belong.
enum TerminationSignals {
    static let signals = [SIGINT, SIGQUIT, SIGTERM, SIGHUP]

    /// Does it. Who wants to end the process meanwhile is not heard: it takes seconds, and then says what was done.
    static func withSignalsIgnored<Result>(_ work: () throws(FileEditError) -> Result) throws(FileEditError) -> Result {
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
        return try work()
    }
}
