internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// A connection that carries lines of text and open files (SCM_RIGHTS), for a thread that may wait. Others may send on it, too.
public final class UnixChannel: Sendable {
    /// The longest line that is taken (bytes).
    public static let maxLineLength = 1 << 15

    private struct ReceiveState {
        var buffer = [UInt8](repeating: 0, count: UnixChannel.maxLineLength)
        var partialLine: [UInt8] = []
        var lines: ArraySlice<String> = []
        /// Files that have come, each with the beginning of a line.
        var files: [Int32] = []
    }

    private let socket: Descriptor
    private let incoming = Mutex(ReceiveState())

    /// The kernel lets a user have no more files under way than a process may have open, on all connections together.
    private static let sendBufferSize: Int32 = 1 << 15
    private static let retryDelayMicroseconds: UInt32 = 2000

    init(_ socket: consuming Descriptor) {
        self.socket = socket
        // Each line takes some 800 bytes of it, so a hundred files are under way at most.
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

    /// Whether the other side is still there.
    public var isOpen: Bool {
        var pollDescriptor = pollfd(fd: socket.rawValue, events: 0, revents: 0)
        return poll(&pollDescriptor, 1, 0) == 0
    }

    /// To be watched for reading: ready also when the other side is gone.
    public var descriptor: Int32 { socket.rawValue }

    /// Ends the connection, on any thread: whoever waits on it wakes up.
    public func close() { _ = shutdown(socket.rawValue, Int32(SHUT_RDWR)) }

    /// Sends one line, and with it an open file, which stays the caller's. Without a deadline it waits for as long as the other
    /// side is there. The error ETIMEDOUT after it.
    public func send(line: String, with file: Int32? = nil, until deadline: Instant? = nil) throws(SystemError) {
        var remaining = Array((line + "\n").utf8)[...]
        var file = file ?? -1
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes { bramble_send_with(socket.rawValue, $0.baseAddress, $0.count, file) }
            if count >= 0 {
                (remaining, file) = (remaining.dropFirst(count), -1)
                continue
            }
            switch errno {
            case EINTR: continue
            case EAGAIN: try wait(for: POLLOUT, until: deadline)
            // Others of this user have files under way as well.
            case ETOOMANYREFS: usleep(Self.retryDelayMicroseconds)
            default: throw .fromErrno("send to bramble")
            }
        }
    }

    /// The next line; nil when the other side has finished. The error ETIMEDOUT after the deadline, EMSGSIZE for a line that is
    /// too long, and EPROTO when more files come than lines.
    public func receiveLine(until deadline: Instant? = nil) throws(SystemError) -> String? {
        while true {
            let (line, isEOF) = try incoming.withLock { (incoming) throws(SystemError) -> (String?, Bool) in
                let mayReceiveMore = try incoming.lines.isEmpty ? receive(&incoming) : true
                return (incoming.lines.popFirst(), !mayReceiveMore)
            }
            if line != nil || isEOF { return line }
            try wait(for: POLLIN, until: deadline)
        }
    }

    /// The next of the files that have come. The one that was sent with a line is there by the time the line is.
    public func takeFile() -> Descriptor? {
        let file = incoming.withLock { $0.files.isEmpty ? nil : $0.files.removeFirst() }
        guard let file else { return nil }
        return Descriptor(owning: file)
    }

    /// Takes what has come; says whether more may come.
    private func receive(_ incoming: inout ReceiveState) throws(SystemError) -> Bool {
        while incoming.lines.isEmpty {
            var file: Int32 = -1
            let count = bramble_receive_with(socket.rawValue, &incoming.buffer, incoming.buffer.count, &file)
            if count < 0 {
                if errno == EAGAIN { return true }
                if errno == EINTR { continue }
                // The other side is gone, and has not read all.
                if errno == ECONNRESET { return false }
                throw .fromErrno("receive from bramble")
            }
            if file >= 0 { incoming.files.append(file) }
            if count == 0 { return false }
            // One with the line before, which nobody took, and one with this.
            guard incoming.files.count <= 2 else { throw SystemError(operation: "receive from bramble", code: EPROTO) }
            incoming.partialLine += incoming.buffer.prefix(count)
            incoming.lines = try LineBuffer.takeLines(from: &incoming.partialLine, maxLength: Self.maxLineLength)[...]
        }
        return true
    }

    private func wait(for event: Int32, until deadline: Instant?) throws(SystemError) {
        while true {
            let remaining = deadline.map { $0.nanoseconds - MonotonicClock.now().nanoseconds }
            if let remaining, remaining <= 0 { throw SystemError(operation: "talk to bramble", code: ETIMEDOUT) }
            var pollDescriptor = pollfd(fd: socket.rawValue, events: Int16(event), revents: 0)
            let count = poll(&pollDescriptor, 1, remaining.map { Int32(clamping: $0 / 1_000_000 + 1) } ?? -1)
            if count > 0 { return }
            if count < 0 && errno != EINTR { throw .fromErrno("talk to bramble") }
        }
    }
}
