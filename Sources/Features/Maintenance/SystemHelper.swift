internal import Glibc
internal import LinuxPlatform

/// The client of `bramble-helper.socket`, which does what the daemon's user may not: restart the machine, switch it
/// off, and read the journal of an app or a connector.
enum SystemHelper {
    /// How long a call may take.
    static let timeout = Duration.seconds(6)

    /// The helper's socket. Only `bramble.service` sets the variable, and there is no default, so that a daemon that
    /// was started by hand or by a test never restarts its host.
    private static let path = getenv("BRAMBLE_HELPER").map { String(cString: $0) }

    /// Executes a command that has no output.
    static func call(_ command: String) async throws(HelperConnection.Failure) { _ = try await call(command) { $0 } }

    /// Executes a command, and returns the lines of its output that `parse` accepts.
    static func call<Value: Sendable>(_ command: String, parse: @Sendable (String) -> Value?)
        async throws(HelperConnection.Failure) -> [Value]
    {
        try await HelperConnection.call(
            command, at: path, unit: "bramble-helper.socket", timeout: timeout, maxValues: LogRequest.maxLimit,
            parse: parse)
    }
}
