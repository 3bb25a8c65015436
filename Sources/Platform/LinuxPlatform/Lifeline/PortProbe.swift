internal import CLinux
internal import Glibc
public import Wire

/// Checks whether a local TCP port is open, without the server noticing.
///
/// Servers penalize clients that connect and send nothing: MariaDB blocks the address after 100 times, and OpenSSH 9.8
/// refuses it for minutes. So the probe holds back the last ACK of the handshake and resets the connection, and
/// `accept` never returns it.
public enum PortProbe {
    /// The result of a probe.
    public enum Result: Hashable, Sendable {
        /// A socket listens on the port.
        case open
        /// Nothing listens on the port, or the address does not exist.
        case closed
        /// No response in time: a firewall drops the packets, or the server's backlog is full.
        case timedOut
    }

    /// Linux sends the delayed ACK after 200 ms, so the probe must not wait long between two polls.
    private static let pollInterval = Duration.milliseconds(20)
    private static let maxPolls = 100

    /// Probes a port at one address.
    public static func run(_ address: SocketAddress) async -> Result {
        var attempt = Attempt(address)
        while attempt.isPending, (try? await Task.sleep(for: pollInterval)) != nil { attempt.poll(timeout: .zero) }
        return attempt.result
    }

    /// Like `run(_:)`, but blocks the calling thread.
    public static func runBlocking(_ address: SocketAddress) -> Result {
        var attempt = Attempt(address)
        while attempt.isPending { attempt.poll(timeout: pollInterval) }
        return attempt.result
    }

    /// One non-blocking connection attempt, which is polled until it has a result.
    private struct Attempt {
        private var socket: LifelineSocket?
        private var polls = 0
        private(set) var result = Result.closed

        var isPending: Bool { socket != nil && polls < maxPolls }

        init(_ address: SocketAddress) {
            guard let socket = try? LifelineSocket(for: address.ip) else { return }
            var (quickAck, resetOnClose) = (Int32(0), linger(l_onoff: 1, l_linger: 0))
            setsockopt(
                socket.descriptor, Int32(IPPROTO_TCP), TCP_QUICKACK, &quickAck, socklen_t(MemoryLayout<Int32>.size))
            setsockopt(socket.descriptor, SOL_SOCKET, SO_LINGER, &resetOnClose, socklen_t(MemoryLayout<linger>.size))
            (self.socket, result) = (socket, .timedOut)
            record(socket.connect(to: address))
            // For a local address, the result is usually known when `connect` returns.
            poll(timeout: .zero)
        }

        mutating func poll(timeout: Duration) {
            guard let socket else { return }
            polls += 1
            var pollDescriptor = pollfd(fd: socket.descriptor, events: Int16(POLLOUT), revents: 0)
            if Glibc.poll(&pollDescriptor, 1, Int32(timeout / .milliseconds(1))) > 0 { record(socket.finishConnect()) }
        }

        private mutating func record(_ outcome: LifelineSocket.ConnectResult) {
            guard outcome != .inProgress else { return }
            (socket, result) = (nil, outcome == .connected ? .open : .closed)
        }
    }
}
