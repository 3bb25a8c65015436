internal import CLinux
internal import Glibc
internal import Wire

/// One request to a helper: a script that systemd starts for each connection to a Unix socket.
///
/// Sending and receiving block, so tasks do them in ``perform(threadName:_:)``. Releasing the connection closes it.
public final class HelperConnection: Sendable {
    /// Why a command wasn't executed.
    public struct Failure: Error, Hashable, CustomStringConvertible {
        /// The message for the user.
        public let description: String
        /// The reason that the helper itself has reported. Without one, it may have executed the command.
        public internal(set) var reportedReason: String?

        /// Whether the helper itself has reported the failure.
        public var isReported: Bool { reportedReason != nil }
    }

    private static let chunkSize = 1 << 16
    private static let maxLineLength = 1 << 15
    private static let maxReasonLength = 1000

    private let socket: Descriptor

    /// Connects to the socket at `path`. A later call throws EAGAIN if the helper neither sends nor accepts a byte for
    /// `idleTimeoutSeconds`; 0 means no timeout.
    public init(path: String, idleTimeoutSeconds: Int = 0) throws(SystemError) {
        let socket = try Descriptor.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, "a socket")
        let code = socket.connect(to: path)
        guard code == 0 else { throw SystemError(operation: "reach \(path)", code: code) }
        var timeout = timeval(tv_sec: idleTimeoutSeconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(socket.rawValue, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
        }
        self.socket = socket
    }

    /// The socket's file descriptor, for passing the rest of the response to another reader.
    public var descriptor: Int32 { socket.rawValue }

    /// Ends the helper's input. Safe to call from any thread.
    public func closeInput() { _ = shutdown(socket.rawValue, Int32(SHUT_WR)) }

    /// Ends the request, and makes blocked and later calls return. Safe to call from any thread. The descriptor stays
    /// valid until the connection is released.
    public func close() { _ = shutdown(socket.rawValue, Int32(SHUT_RDWR)) }

    /// Runs blocking calls on a thread of their own, outside the caller's actor. Cancelling the task calls ``close()``.
    @concurrent
    public func perform<Value: Sendable>(threadName: String, _ body: @Sendable () throws(SystemError) -> Value)
        async -> Result<Value, SystemError>
    {
        do {
            return try await withTaskCancellationHandler {
                try await BlockingThread.run(name: threadName, keepsCapabilities: true) { Result(catching: body) }
            } onCancel: {
                close()
            }
        } catch {
            return .failure(error as? SystemError ?? SystemError(operation: "start a thread", code: EIO))
        }
    }

    /// Sends all bytes. Returns false if the helper has closed the connection.
    public func send(_ bytes: ArraySlice<UInt8>) throws(SystemError) -> Bool {
        do throws(SystemError) { try socket.sendAll(bytes, "send to a service") } catch {
            guard error.code == EPIPE || error.code == ECONNRESET else { throw error }
            return false
        }
        return true
    }

    /// Sends the contents of the descriptor `source`, until end of file or until the helper closes the connection.
    public func send(contentsOf source: Int32) throws(SystemError) {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        while true {
            let count = Glibc.read(source, &buffer, buffer.count)
            if count < 0 && errno == EINTR { continue }
            try check(Int32(clamping: count), "read what is to be sent")
            guard count > 0, try send(buffer[..<count]) else { return }
        }
    }

    /// Returns the next 1 to `maxCount` bytes, and at most 65,536; nil at end of file. `peeking` doesn't consume them.
    public func receive(maxCount: Int = .max, peeking: Bool = false) throws(SystemError) -> ArraySlice<UInt8>? {
        var buffer = [UInt8](repeating: 0, count: min(maxCount, Self.chunkSize))
        while true {
            let count = recv(socket.rawValue, &buffer, buffer.count, peeking ? Int32(MSG_PEEK) : 0)
            if count > 0 { return buffer[..<count] }
            // ECONNRESET: the helper closed the connection with unread data.
            if count == 0 || errno == ECONNRESET { return nil }
            if errno != EINTR { throw .fromErrno("receive from a service") }
        }
    }

    /// Passes the response up to `delimiter` to `handler` as it arrives, while that returns true. Returns whether the
    /// delimiter has come. It is consumed, but nothing after it.
    public func receive(upTo delimiter: UInt8, _ handler: (ArraySlice<UInt8>) -> Bool) throws(SystemError) -> Bool {
        while let peeked = try receive(peeking: true) {
            let end = peeked.firstIndex(of: delimiter)
            _ = try receive(maxCount: end.map { $0 + 1 } ?? peeked.count)
            guard handler(peeked.prefix(end ?? peeked.count)) else { break }
            if end != nil { return true }
        }
        return false
    }

    /// Sends one line to a helper that responds with its output, and then a line with `ok` or `error REASON`.
    ///
    /// Returns up to `maxValues` lines that `parse` accepts; more are a failure. `parse` gets each line as it arrives.
    /// `timeout` limits the whole response, and `unit` names the socket in messages. `path` is nil outside systemd.
    /// Cancelling the task closes the connection, but the command is always sent.
    public static func call<Value: Sendable>(
        _ command: String, at path: String?, unit: String, timeout: Duration, maxValues: Int = 1000,
        parse: @Sendable (String) -> Value?
    ) async throws(Failure) -> [Value] {
        guard let path else {
            throw Failure(
                description: "Bramble wasn't started by its systemd service there, so it has no helper for this")
        }
        var result: Result<[Value], Failure>?
        var reason = "it gave no result"
        do throws(SystemError) {
            let helper = try HelperConnection(path: path)
            let deadline = MonotonicClock.now().advanced(by: timeout)
            // One line fits into the buffer of a new socket, so this doesn't block.
            try helper.socket.sendAll(Array((command + "\n").utf8)[...], "send to a service")
            result = try await helper.perform(threadName: "bramble-helper") { () throws(SystemError) in
                try helper.receiveResult(until: deadline, maxValues: maxValues, parse: parse)
            }.get()
        } catch {
            reason = error.reason
        }
        if let result { return try result.get() }
        throw Failure(
            description: "Bramble's helper doesn't answer there (\(reason)). "
                + "`systemctl status \(unit)` on that node shows why")
    }

    /// Returns nil if the output ends without a result, or exceeds a limit.
    private func receiveResult<Value>(until deadline: Instant, maxValues: Int, parse: (String) -> Value?)
        throws(SystemError) -> Result<[Value], Failure>?
    {
        var (values, partialLine, lines) = ([Value](), [UInt8](), ArraySlice<String>())
        while values.count <= maxValues, MonotonicClock.now() < deadline {
            while lines.isEmpty {
                try socket.wait(for: POLLIN, until: deadline, "receive from a service")
                guard let bytes = try receive(maxCount: Self.maxLineLength) else { return nil }
                partialLine += bytes
                lines = try LineBuffer.takeLines(from: &partialLine, maxLength: Self.maxLineLength)[...]
            }
            let line = lines.removeFirst()
            if line == "ok" { return .success(values) }
            if line.hasPrefix("error ") {
                let text = PrintableText.line(String(line.dropFirst(6)), maxLength: Self.maxReasonLength)
                return .failure(
                    Failure(description: "Bramble's helper has failed there: \(text)", reportedReason: text))
            }
            if let value = parse(line) { values.append(value) }
        }
        return nil
    }
}
