internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Wire

/// The result of one hook run.
struct HookResult: Hashable, Sendable {
    /// How the hook's process ended.
    enum Outcome: Hashable, Sendable {
        case succeeded
        /// The process exited with this nonzero status.
        case failed(Int32)
        /// The process was killed by this signal, which the daemon didn't send.
        case signalled(Int32)
        /// The process exceeded its deadline and was stopped.
        case timedOut
        /// The program, or the interpreter in its shebang line, doesn't exist.
        case notFound
        /// The program exists but can't be executed; carries the system's error text.
        case notExecutable(String)
        /// The program couldn't be started for another reason; carries the error text.
        case notStarted(String)

        /// Every possible `name`, for metrics.
        static let names = [
            "success", "exit_status", "signal", "timed_out", "not_found", "not_executable", "not_started",
        ]

        /// The outcome's label in metrics and the API.
        var name: String {
            switch self {
            case .succeeded: "success"
            case .failed: "exit_status"
            case .signalled: "signal"
            case .timedOut: "timed_out"
            case .notFound: "not_found"
            case .notExecutable: "not_executable"
            case .notStarted: "not_started"
            }
        }

        init(_ termination: ChildProcess.ExitStatus) {
            switch termination {
            case .exited(0): self = .succeeded
            case .exited(let code): self = .failed(code)
            case .signalled(let number): self = .signalled(number)
            }
        }

        /// Creates the outcome for a program that failed to spawn.
        init(_ error: SystemError) {
            switch error.spawnFailure {
            case .missing: self = .notFound
            case .notExecutable: self = .notExecutable(error.reason)
            case .other: self = .notStarted(error.reason)
            }
        }
    }

    var call: HookCall
    var outcome: Outcome
    var duration: Duration
    var endedAt: Instant

    /// Returns a sentence for the log and the status that says what happened and what to do.
    func message(command: [String], timeout: Duration) -> String {
        let program = "\(call.kind.key) (\(command.first ?? "?")) for \(call.address)"
        switch outcome {
        case .succeeded: return "hook \(program): done in \(duration.wholeNanoseconds / 1_000_000) ms"
        case .failed(let code): return "hook \(program) failed: it ended with exit status \(code)"
        case .signalled(let number): return "hook \(program) failed: it was killed by signal \(number)"
        case .timedOut:
            return
                "hook \(program) failed: it took longer than \(DurationFormat.format(timeout)) and was stopped. Allow "
                + "more time in [hooks] deadline, or let the hook start a service for long work"
        case .notFound:
            return "hook \(program) failed: the program, or the interpreter in its first line, doesn't exist"
        case .notExecutable(let reason):
            return "hook \(program) failed: it can't be executed (\(reason)). Run chmod +x on it; a script also "
                + "needs a first line such as #!/bin/sh"
        case .notStarted(let reason): return "hook \(program) failed: it couldn't be started (\(reason))"
        }
    }
}

extension SystemError {
    /// Why a program could not be started.
    enum SpawnFailure { case missing, notExecutable, other }

    /// The error code classified as a failure to start a program.
    var spawnFailure: SpawnFailure {
        switch code {
        case ENOENT, ENOTDIR: .missing
        case EACCES, EPERM, ENOEXEC, EISDIR: .notExecutable
        default: .other
        }
    }
}

/// Statistics on the hooks that have run so far.
struct HookStats: Sendable {
    /// The last result of each hook.
    var lastResults: [HookKind: HookResult] = [:]
    /// The number of runs, by hook and outcome name.
    var counts: [HookKind: [String: UInt64]] = [:]
    /// The number of calls replaced by a later one before they ran.
    var supersededCount: UInt64 = 0

    mutating func record(_ result: HookResult) {
        lastResults[result.call.kind] = result
        counts[result.call.kind, default: [:]][result.outcome.name, default: 0] += 1
    }
}
