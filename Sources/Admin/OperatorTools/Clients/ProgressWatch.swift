package import ControlAPI
internal import Glibc
internal import Wire

/// Follows a long operation through the outputs of a request: the current one first, and then each change.
///
/// Each step has its own connection, so a command may go on after a failure, such as a restart of the daemon.
package final class ProgressWatch<Request: ControlOperation> {
    /// The command's progress line. It is cleared before an error is printed.
    package let line = ProgressLine()
    /// When the command gives up; nil if it never does. The clock is monotonic, because a Pi's wall clock can jump.
    package var deadline: ContinuousClock.Instant?

    private let request: Request
    private let client: ControlClient
    private let maxWait: Duration
    /// The digest of the last reply; nil before the first step, and 0 until there is a reply.
    private var seen: UInt64?

    /// - Parameter maxWait: When a step returns an unchanged output.
    package init(
        _ request: Request, on client: ControlClient, timeout: Duration? = nil, maxWait: Duration = .milliseconds(500)
    ) {
        (self.request, self.client, self.maxWait) = (request, client, maxWait)
        deadline = timeout.map { .now + $0 }
    }

    /// Whether the deadline has passed.
    package var isOverdue: Bool { deadline.map { $0 <= .now } ?? false }

    /// Waits for the next output.
    package func next() throws(ControlClient.Failure) -> Request.Output {
        defer { seen = seen ?? 0 }
        if let seen, let requestLine = try? request.line {
            let start = ContinuousClock.now
            let patientClient = ControlClient(path: client.path, timeout: client.timeout + maxWait)
            do {
                return try accept(
                    patientClient.responseLine(for: WatchRequest(requestLine, seen: seen, maxWait: maxWait)))
            } catch {
                // The daemon may be older, unable to start, or stopping. Unless it hangs, the plain request tells.
                let elapsed = start.duration(to: .now)
                if elapsed >= patientClient.timeout { throw error }
                if elapsed < maxWait { usleep(UInt32((maxWait - elapsed).wholeNanoseconds / 1000)) }
            }
        }
        return try accept(client.responseLine(for: request))
    }

    /// Waits for the next output. The command exits with 1 after a rejection, and with 2 if the daemon can't be reached.
    package func require() throws -> Request.Output {
        do { return try next() } catch {
            line.clear()
            throw error.report()
        }
    }

    /// Waits for the next status report. The command exits with 2 after any failure.
    package func requireStatus() throws -> StatusReport where Request == GetStatus {
        do { return try next() } catch {
            line.clear()
            throw Output.report(error, code: 2)
        }
    }

    private func accept(_ reply: String) throws(ControlClient.Failure) -> Request.Output {
        seen = WatchRequest.digest(of: reply)
        return try client.output(of: Request.self, in: reply)
    }
}
