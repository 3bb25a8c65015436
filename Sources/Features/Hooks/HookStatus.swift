/// A configured hook and its run statistics.
struct HookStatus: Codable, Hashable, Sendable {
    /// The hook's key: `on_leader`, `on_backup` or `on_fault`.
    var hook: String
    /// The program and its arguments.
    var command: [String]
    /// The number of runs.
    var runs: UInt64
    /// The number of failed runs.
    var failures: UInt64
    /// The result of the last run; nil before the first.
    var last: LastRun?

    /// The result of a hook's last run.
    struct LastRun: Codable, Hashable, Sendable {
        /// The floating address that triggered the run.
        var address: String
        /// `success`, `exit_status`, `signal`, `timed_out`, `not_found`, `not_executable` or `not_started`.
        var result: String
        /// The result as a user-facing sentence.
        var text: String
        /// The run's duration, in milliseconds.
        var milliseconds: UInt64
        /// The time since the run ended, in seconds.
        var agoSeconds: UInt64

        enum CodingKeys: String, CodingKey {
            case address, result, text, milliseconds
            case agoSeconds = "ago_seconds"
        }
    }
}
