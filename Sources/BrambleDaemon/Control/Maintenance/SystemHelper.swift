internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// The client of `bramble-helper.socket`, which does what the daemon's user may not: restart the machine, switch it
/// off, and read the journal of an app or a connector.
///
/// The client sends one line. The helper responds with its output, and then a line with `ok` or `error REASON`.
struct SystemHelper: Sendable {
    /// Why a command wasn't executed.
    struct Failure: Error, Hashable, CustomStringConvertible {
        let description: String
        /// Whether the helper itself has reported the failure. Otherwise it may have executed the command.
        var isReported = false
    }

    /// How long a call may take.
    static let timeout = Duration.seconds(6)

    /// The helper's socket. Only `bramble.service` sets the variable, and there is no default, so that a daemon that
    /// was started by hand or by a test never restarts its host.
    var path = getenv("BRAMBLE_HELPER").map { String(cString: $0) }

    /// Executes a command that has no output.
    func call(_ command: String) async throws(Failure) { _ = try await call(command) { $0 } }

    /// Executes a command on a thread of its own, and returns the lines of its output that `parse` accepts.
    func call<Value: Sendable>(_ command: String, parse: @escaping @Sendable (String) -> Value?) async throws(Failure)
        -> [Value]
    {
        guard let path else {
            throw Failure(
                description: "Bramble wasn't started by its systemd service there, so it has no helper for this")
        }
        let thread: NamedThread<Result<[Value], Failure>>
        do {
            thread = try NamedThread(name: "bramble-helper") { Self.exchange(command, at: path, parse: parse) }
        } catch {
            throw Failure(description: "\(error)")
        }
        return try await thread.value().get()
    }

    private static func exchange<Value>(_ command: String, at path: String, parse: (String) -> Value?) -> Result<
        [Value], Failure
    > {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        var reason = "it gave no result"
        do throws(SystemError) {
            let channel = try UnixChannel(path: path)
            try channel.send(line: command, until: deadline)
            var values: [Value] = []
            for _ in 0...LogRequest.maxLimit {
                guard let line = try channel.receiveLine(until: deadline) else { break }
                if line == "ok" { return .success(values) }
                if line.hasPrefix("error ") {
                    let text = LogLine.sanitize(String(line.dropFirst(6)))
                    return .failure(
                        Failure(description: "Bramble's helper has failed there: \(text)", isReported: true))
                }
                if let value = parse(line) { values.append(value) }
            }
        } catch {
            reason = error.reason
        }
        return .failure(
            Failure(
                description: "Bramble's helper doesn't answer there (\(reason)). "
                    + "`systemctl status bramble-helper.socket` on that node shows why"))
    }
}
