/// A configured hook and its run statistics.
public struct HookStatus: Codable, Hashable, Sendable {
    /// The hook's key: `on_leader`, `on_backup` or `on_fault`.
    public var hook: String
    /// The program and its arguments.
    public var command: [String]
    /// The number of runs.
    public var runs: UInt64
    /// The number of failed runs.
    public var failures: UInt64
    /// The result of the last run; nil before the first.
    public var last: LastRun?

    /// Creates a hook status.
    public init(hook: String, command: [String], runs: UInt64, failures: UInt64, last: LastRun? = nil) {
        self.hook = hook
        self.command = command
        self.runs = runs
        self.failures = failures
        self.last = last
    }

    /// The result of a hook's last run.
    public struct LastRun: Codable, Hashable, Sendable {
        /// The floating address that triggered the run.
        public var address: String
        /// `success`, `exit_status`, `signal`, `timed_out`, `not_found`, `not_executable` or `not_started`.
        public var result: String
        /// The result as a user-facing sentence.
        public var text: String
        /// The run's duration, in milliseconds.
        public var milliseconds: UInt64
        /// The time since the run ended, in seconds.
        public var agoSeconds: UInt64

        /// Creates a result.
        public init(address: String, result: String, text: String, milliseconds: UInt64, agoSeconds: UInt64) {
            self.address = address
            self.result = result
            self.text = text
            self.milliseconds = milliseconds
            self.agoSeconds = agoSeconds
        }

        enum CodingKeys: String, CodingKey {
            case address, result, text, milliseconds
            case agoSeconds = "ago_seconds"
        }
    }
}
