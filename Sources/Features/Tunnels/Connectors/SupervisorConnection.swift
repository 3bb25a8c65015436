internal import Balancing
internal import ControlAPI
internal import LinuxPlatform

/// The messages between the daemon and a `ConnectorSupervisor`: one line of JSON each.
enum SupervisorMessage {
    /// The name of the socket in the tunnel's directory.
    static let socketName = "socket"

    /// From the daemon. Each one renews the lease, with or without an order.
    struct Request: Codable {
        var order: ConnectorLifecycle.Order?
    }

    /// From the supervisor, after each request.
    struct Reply: Codable {
        /// The number of start orders so far, which tells a current reply from an earlier one.
        var starts = 0
        var isRunning = false
        var isReady = false
    }
}

/// The daemon's end of the socket to a tunnel's supervisor. It never waits for the supervisor.
final class SupervisorConnection {
    private let path: String
    private var listener: UnixListener?
    private var connection: UnixConnection?
    private var state = SupervisorMessage.Reply()

    init(directory: String) { path = "\(directory)/\(SupervisorMessage.socketName)" }

    var isConnected: Bool { connection != nil }
    /// Whether the connector runs, or has been ordered to.
    var isRunning: Bool { state.isRunning }
    var isReady: Bool { state.isReady }

    /// Accepts a supervisor if there is none, and reads its replies.
    func receive() {
        // The sandbox has its own user. No other user can reach the directory.
        if listener == nil { listener = try? UnixListener(path: path, mode: 0o666) }
        if connection == nil { connection = try? listener?.accept() }
        guard let connection else { return }
        guard let received = try? connection.receive(), !received.isEOF else { return disconnect() }
        for line in received.lines {
            guard let reply = try? JSONCoding.decode(SupervisorMessage.Reply.self, from: line.utf8) else {
                return disconnect()
            }
            if reply.starts == state.starts { state = reply }
        }
    }

    /// Renews the lease, with an order if there is one.
    func send(_ order: ConnectorLifecycle.Order?) {
        guard let connection, order != nil || state.isRunning else { return }
        if case .start = order { state = SupervisorMessage.Reply(starts: state.starts + 1, isRunning: true) }
        do {
            try connection.send(JSONCoding.string(SupervisorMessage.Request(order: order)) + "\n")
        } catch {
            disconnect()
        }
    }

    /// Removes the socket. The supervisor then exits.
    func close() {
        disconnect()
        listener = nil
    }

    /// A supervisor stops its connector when the connection ends, and systemd kills what a dead one leaves behind.
    private func disconnect() { (connection, state) = (nil, SupervisorMessage.Reply()) }
}
