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
        /// The reason that the helper itself has reported. Without one, it may have executed the command.
        var reportedReason: String?

        /// Whether the helper itself has reported the failure.
        var isReported: Bool { reportedReason != nil }
    }

    /// How long a call may take by default.
    static let timeout = Duration.seconds(6)

    /// The helper's socket. Only `bramble.service` sets the variable, and there is no default, so that a daemon that
    /// was started by hand or by a test never restarts its host.
    var path = getenv("BRAMBLE_HELPER").map { String(cString: $0) }
    /// The systemd unit of the socket, for messages.
    var unit = "bramble-helper.socket"
    /// How long a call may take.
    var timeout = Self.timeout

    /// Executes a command that has no output.
    func call(_ command: String) async throws(Failure) { _ = try await call(command) { $0 } }

    /// Executes a command on a thread of its own, and returns the lines of its output that `parse` accepts. `parse`
    /// gets each line as it arrives. Cancelling the task closes the connection.
    func call<Value: Sendable>(_ command: String, parse: @escaping @Sendable (String) -> Value?) async throws(Failure)
        -> [Value]
    {
        guard let path else {
            throw Failure(
                description: "Bramble wasn't started by its systemd service there, so it has no helper for this")
        }
        let channel: UnixChannel
        let thread: NamedThread<Result<[Value], Failure>>
        do throws(SystemError) {
            let connected = try UnixChannel(path: path)
            thread = try NamedThread(name: "bramble-helper") { exchange(command, on: connected, parse: parse) }
            channel = connected
        } catch {
            throw noAnswer(error.reason)
        }
        let result = await withTaskCancellationHandler(
            operation: { await thread.value() }, onCancel: { channel.close() })
        return try result.get()
    }

    private func exchange<Value>(_ command: String, on channel: UnixChannel, parse: (String) -> Value?) -> Result<
        [Value], Failure
    > {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        do throws(SystemError) {
            try channel.send(line: command, until: deadline)
            var values: [Value] = []
            while values.count <= LogRequest.maxLimit, MonotonicClock.now() < deadline,
                let line = try channel.receiveLine(until: deadline)
            {
                if line == "ok" { return .success(values) }
                if line.hasPrefix("error ") {
                    let text = LogLine.sanitize(String(line.dropFirst(6)))
                    return .failure(
                        Failure(description: "Bramble's helper has failed there: \(text)", reportedReason: text))
                }
                if let value = parse(line) { values.append(value) }
            }
        } catch {
            return .failure(noAnswer(error.reason))
        }
        return .failure(noAnswer("it gave no result"))
    }

    private func noAnswer(_ reason: String) -> Failure {
        Failure(
            description: "Bramble's helper doesn't answer there (\(reason)). "
                + "`systemctl status \(unit)` on that node shows why")
    }
}
