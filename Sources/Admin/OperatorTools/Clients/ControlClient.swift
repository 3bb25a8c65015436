public import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Settings

/// A blocking client for the local daemon's control socket.
public struct ControlClient: Sendable {
    /// The reason that a request failed.
    public enum Failure: Error, Sendable, CustomStringConvertible {
        /// The daemon can't be reached, or doesn't respond in time.
        case unreachable(path: String, reason: String)
        /// The daemon rejected the request for the given reason.
        case rejected(String)
        /// The response is not a valid reply.
        case malformedResponse(path: String)

        /// The user-facing message, with advice.
        public var description: String {
            switch self {
            case .unreachable(_, let reason): reason
            case .rejected(let reason): reason
            case .malformedResponse(let path):
                "can't understand the answer from \(path). "
                    + "If you have just updated bramble, restart it: `systemctl restart bramble`."
            }
        }
    }

    let path: String
    let timeout: Duration

    /// Creates a client for the socket at `path`. A request fails if there is no response within `timeout`.
    public init(path: String, timeout: Duration = .seconds(3)) {
        self.path = path
        self.timeout = timeout
    }

    /// Sends one request and waits for its output. An error reply is thrown as `Failure.rejected`.
    public func send<Request: ControlOperation>(_ request: Request) throws(Failure) -> Request.Output {
        try output(of: Request.self, in: responseLine(for: request))
    }

    func output<Request: ControlOperation>(of type: Request.Type, in line: String) throws(Failure)
        -> Request.Output
    {
        guard let reply = try? Request.decodeReply(line.utf8) else { throw .malformedResponse(path: path) }
        // The errors in a settings document have a line each.
        let escape = type == SettingsRequest.self ? TerminalText.escapeLines : TerminalText.escape
        guard reply.ok else { throw .rejected(escape(reply.error ?? "the daemon refused and gave no reason")) }
        guard let output = Request.output(of: reply) else { throw .malformedResponse(path: path) }
        return output
    }

    /// Fetches the node's status report.
    public func status() throws(Failure) -> StatusReport { try send(GetStatus()) }

    /// Fetches the last day's visit statistics of all nodes.
    public func visits() throws(Failure) -> VisitReport {
        // A longer timeout, because the daemon queries the other nodes first.
        try ControlClient(path: path, timeout: .seconds(15)).send(GetVisits())
    }

    /// Fetches the status report, both decoded and as one line of JSON that keeps the unknown fields of newer daemons.
    public func statusWithJSON() throws(Failure) -> (report: StatusReport, json: String) {
        let line = try responseLine(for: GetStatus())
        let report = try output(of: GetStatus.self, in: line)
        guard let fields = try? JSONCoding.decode([String: JSONValue].self, from: line.utf8),
            let json = try? JSONCoding.string(fields["status"])
        else { throw .malformedResponse(path: path) }
        return (report, json)
    }

    private static let timeoutAdvice =
        "The daemon is running, but it hangs or is very busy. The other nodes carry on without it. If it hangs, "
        + "systemd restarts it; if you run bramble without systemd, stop it and start it again."

    /// Connects, sends `request`, and returns the undecoded line of the reply.
    func responseLine(for request: some ControlOperation) throws(Failure) -> String {
        do {
            let isStored = request.persistence != .none
            let client = try UnixClient(
                path: path, timeout: timeout + (isStored ? Persistence.timeout : .zero))
            try client.send(line: try request.line)
            if let line = try client.receiveLine() { return line }
        } catch let error as SystemError {
            let message = error.description.contains(path) ? error.description : "\(error) (at \(path))"
            let text = error.code == ETIMEDOUT ? "\(message). \(Self.timeoutAdvice)" : message
            throw .unreachable(path: path, reason: text)
        } catch {
            throw .malformedResponse(path: path)
        }
        throw .unreachable(path: path, reason: "bramble at \(path) closed the connection without an answer. Try again.")
    }
}
