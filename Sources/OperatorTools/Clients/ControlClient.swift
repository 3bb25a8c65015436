public import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Asks the daemon on this machine.
public struct ControlClient: Sendable {
    /// Why there is no answer.
    public enum Failure: Error, Sendable, CustomStringConvertible {
        /// The daemon cannot be reached, or does not answer in time.
        case unreachable(path: String, reason: String)
        /// The daemon refused, and says why.
        case rejected(String)
        /// What came back is no reply.
        case malformedResponse(path: String)

        /// What happened and what to do, for people.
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

    private let path: String
    private let timeout: Duration

    /// A client of the socket at `path`; no answer within `timeout` is a failure.
    public init(path: String, timeout: Duration = .seconds(3)) {
        self.path = path
        self.timeout = timeout
    }

    /// Sends one request and waits for its reply. A reply that says no is thrown as `Failure.refused`.
    public func send(_ request: ControlRequest) throws(Failure) -> ControlReply {
        let line = try responseLine(for: request)
        guard let reply = try? JSONCoding.decode(ControlReply.self, from: line.utf8) else {
            throw .malformedResponse(path: path)
        }
        guard reply.ok else {
            throw .rejected(TerminalText.escape(reply.error ?? "the daemon refused and gave no reason"))
        }
        return reply
    }

    /// The node's report.
    public func status() throws(Failure) -> StatusReport {
        guard let status = try send(.status).status else { throw .malformedResponse(path: path) }
        return status
    }

    /// The last day's visits on all nodes.
    public func visits() throws(Failure) -> VisitReport {
        // It asks the others first.
        guard let visits = try ControlClient(path: path, timeout: .seconds(15)).send(.visits).visits else {
            throw .malformedResponse(path: path)
        }
        return visits
    }

    /// The node's report, and its JSON on one line with everything that came, fields of a later version too.
    public func statusWithJSON() throws(Failure) -> (report: StatusReport, json: String) {
        let line = try responseLine(for: .status)
        guard let reply = try? JSONCoding.decode(ControlReply.self, from: line.utf8) else {
            throw .malformedResponse(path: path)
        }
        guard reply.ok else {
            throw .rejected(TerminalText.escape(reply.error ?? "the daemon refused and gave no reason"))
        }
        guard let report = reply.status, let whole = try? JSONCoding.decode([String: JSONValue].self, from: line.utf8),
            let json = try? JSONCoding.string(whole["status"])
        else { throw .malformedResponse(path: path) }
        return (report, json)
    }

    private static let timeoutAdvice =
        "The daemon is running, but it hangs or is very busy. The other nodes carry on without it. If it hangs, "
        + "systemd restarts it; if you run bramble without systemd, stop it and start it again."

    private func responseLine(for request: ControlRequest) throws(Failure) -> String {
        do {
            let client = try UnixClient(path: path, timeout: timeout)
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
