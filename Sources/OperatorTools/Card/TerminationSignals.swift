internal import Glibc
internal import Settings

/// Work that a signal must not end halfway, for it would leave secrets where they do not belong.
enum Undisturbed {
    static let signals = [SIGINT, SIGQUIT, SIGTERM, SIGHUP]

    /// Does it. Who wants to end the process meanwhile is not heard: it takes seconds, and then says what was done.
    static func run<Result>(_ work: () throws(FileRefusal) -> Result) throws(FileRefusal) -> Result {
        var ignoring = sigaction()
        ignoring.__sigaction_handler.sa_handler = SIG_IGN
        let former = signals.map { number in
            var former = sigaction()
            sigaction(number, &ignoring, &former)
            return former
        }
        defer {
            for (number, action) in zip(signals, former) {
                var action = action
                sigaction(number, &action, nil)
            }
        }
        return try work()
    }
}
