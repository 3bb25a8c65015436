internal import CLinux
internal import Glibc
internal import Wire

/// A blocking client for the control socket, with a timeout on every call.
public final class UnixClient {
    /// The maximum length of a received line, in bytes.
    public static let maxLineLength = UnixConnection.maxPendingBytes

    private let socket: Descriptor
    private let timeout: Duration
    private var partialLine: [UInt8] = []
    private var lines: [String] = []

    /// Connects to the listener at `path`. `timeout` applies to each later call.
    public init(path: String, timeout: Duration = .seconds(5)) throws(SystemError) {
        socket = try .socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, "a control socket")
        self.timeout = timeout
        var sendTimeout = timeval(
            tv_sec: Int(timeout.wholeNanoseconds / 1_000_000_000),
            tv_usec: Int(timeout.wholeNanoseconds / 1000 % 1_000_000))
        setsockopt(socket.rawValue, SOL_SOCKET, SO_SNDTIMEO, &sendTimeout, socklen_t(MemoryLayout<timeval>.size))
        guard bramble_connect_unix(socket.rawValue, path) != 0 else { return }
        throw .fromErrno("reach bramble at \(path)") { Self.advice(for: $0, path) }
    }

    /// Sends one line.
    public func send(line: String) throws(SystemError) {
        try socket.sendAll(Array((line + "\n").utf8)[...], "ask bramble")
    }

    /// Returns the next line of the response, or nil at end of file. Throws ETIMEDOUT if none arrives in time.
    public func receiveLine() throws(SystemError) -> String? {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        while lines.isEmpty {
            try socket.wait(for: POLLIN, until: deadline, "read bramble's answer")
            var buffer = [UInt8](repeating: 0, count: 1 << 16)
            let count = recv(socket.rawValue, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            if count < 0 {
                if errno == EAGAIN || errno == EINTR { continue }
                throw .fromErrno("read bramble's answer")
            }
            if count == 0 { return nil }
            partialLine += buffer.prefix(count)
            lines += try LineBuffer.takeLines(from: &partialLine, maxLength: Self.maxLineLength)
        }
        return lines.removeFirst()
    }

    static func advice(for code: Int32, _ path: String) -> String? {
        switch code {
        case ENOENT, ECONNREFUSED: "Bramble isn't running here; `systemctl status bramble` shows why."
        case EACCES: SocketAccess.advice(path)
        default: nil
        }
    }
}
