internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// A blocking Unix socket connection that carries lines of text and file descriptors (SCM_RIGHTS).
///
/// Other threads may send while one thread receives.
public final class UnixChannel: Sendable {
    /// The maximum length of a received line, in bytes.
    public static let maxLineLength = 1 << 15

    private struct ReceiveState {
        var buffer = [UInt8](repeating: 0, count: UnixChannel.maxLineLength)
        var partialLine: [UInt8] = []
        var lines: ArraySlice<String> = []
        /// Received file descriptors. Each arrives with the first bytes of a line.
        var files: [Int32] = []
    }

    private let socket: Descriptor
    private let incoming = Mutex(ReceiveState())

    /// Kept small because the kernel limits a user's in-flight descriptors, across all connections, to RLIMIT_NOFILE.
    private static let sendBufferSize: Int32 = 1 << 15
    private static let retryDelayMicroseconds: UInt32 = 2000

    init(_ socket: consuming Descriptor) {
        self.socket = socket
        // Each line uses about 800 bytes of the send buffer, so at most 100 descriptors are in flight.
        _ = bramble_set_option(self.socket.rawValue, SOL_SOCKET, SO_SNDBUF, Self.sendBufferSize)
    }

    /// Connects to the listener at `path`.
    public convenience init(path: String) throws(SystemError) {
        let socket = try Descriptor.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, "a control socket")
        if bramble_connect_unix(socket.rawValue, path) != 0 {
            throw .fromErrno("reach bramble at \(path)") { UnixClient.advice(for: $0, path) }
        }
        self.init(socket)
    }

    deinit { for file in incoming.withLock({ $0.files }) { Glibc.close(file) } }

    /// Whether the peer is still connected.
    public var isOpen: Bool {
        var pollDescriptor = pollfd(fd: socket.rawValue, events: 0, revents: 0)
        return poll(&pollDescriptor, 1, 0) == 0
    }

    /// The effective user ID that the peer had when it connected; nil if the kernel doesn't tell.
    public var peerUserID: UInt32? { socket.peerUserID }

    /// The file descriptor to poll for reading. It also becomes ready when the peer disconnects.
    public var descriptor: Int32 { socket.rawValue }

    /// Shuts the connection down and wakes all threads blocked on it. Safe to call from any thread.
    public func close() { _ = shutdown(socket.rawValue, Int32(SHUT_RDWR)) }

    /// Sends one line, optionally with a file descriptor that the caller still owns afterwards.
    ///
    /// Throws ETIMEDOUT after the deadline. Without a deadline, blocks for as long as the peer is connected.
    public func send(line: String, with file: Int32? = nil, until deadline: Instant? = nil) throws(SystemError) {
        var remaining = Array((line + "\n").utf8)[...]
        var file = file ?? -1
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes {
                bramble_send_with_fd(socket.rawValue, $0.baseAddress, $0.count, file)
            }
            if count >= 0 {
                (remaining, file) = (remaining.dropFirst(count), -1)
                continue
            }
            switch errno {
            case EINTR: continue
            case EAGAIN: try socket.wait(for: POLLOUT, until: deadline, "talk to bramble")
            // Other connections of this user also have descriptors in flight.
            case ETOOMANYREFS:
                if let deadline, deadline <= MonotonicClock.now() {
                    throw SystemError(operation: "talk to bramble", code: ETIMEDOUT)
                }
                usleep(Self.retryDelayMicroseconds)
            default: throw .fromErrno("send to bramble")
            }
        }
    }

    /// Returns the next line, or nil at end of file.
    ///
    /// Throws ETIMEDOUT after the deadline, EMSGSIZE if a line is too long, and EPROTO if more descriptors than lines
    /// arrive.
    public func receiveLine(until deadline: Instant? = nil) throws(SystemError) -> String? {
        while true {
            let (line, isEOF) = try incoming.withLock { (incoming) throws(SystemError) -> (String?, Bool) in
                let mayReceiveMore = try incoming.lines.isEmpty ? receive(&incoming) : true
                return (incoming.lines.popFirst(), !mayReceiveMore)
            }
            if line != nil || isEOF { return line }
            try socket.wait(for: POLLIN, until: deadline, "talk to bramble")
        }
    }

    /// Removes and returns the next received file descriptor. A descriptor is available as soon as its line is.
    public func takeFile() -> Descriptor? {
        let file = incoming.withLock { $0.files.isEmpty ? nil : $0.files.removeFirst() }
        guard let file else { return nil }
        return Descriptor(owning: file)
    }

    /// Reads the available data without blocking. Returns false at end of file.
    private func receive(_ incoming: inout ReceiveState) throws(SystemError) -> Bool {
        while incoming.lines.isEmpty {
            var file: Int32 = -1
            let count = bramble_receive_with_fd(socket.rawValue, &incoming.buffer, incoming.buffer.count, &file)
            if count < 0 {
                if errno == EAGAIN { return true }
                if errno == EINTR { continue }
                // The peer closed the connection with unread data.
                if errno == ECONNRESET { return false }
                throw .fromErrno("receive from bramble")
            }
            if file >= 0 { incoming.files.append(file) }
            if count == 0 { return false }
            // At most two: an unclaimed one from the previous line, and one for this line.
            guard incoming.files.count <= 2 else { throw SystemError(operation: "receive from bramble", code: EPROTO) }
            incoming.partialLine += incoming.buffer.prefix(count)
            incoming.lines = try LineBuffer.takeLines(from: &incoming.partialLine, maxLength: Self.maxLineLength)[...]
        }
        return true
    }
}
