internal import CLinux
internal import Glibc

/// An accepted, non-blocking Unix socket connection that carries lines of text.
public final class UnixConnection {
    /// The result of one `receive` call.
    public struct Received: Hashable, Sendable {
        /// Complete lines, without line terminators.
        public var lines: [String] = []
        /// Whether the peer has closed its sending side. An incomplete last line is dropped.
        public var isEOF = false
    }

    /// The default maximum length of a received line, in bytes.
    public static let maxLineLength = 4096
    /// The maximum number of bytes buffered for a peer that does not read.
    public static let maxPendingBytes = 4 << 20

    private let socket: Descriptor
    private var partialLine: [UInt8] = []
    private var pending: ArraySlice<UInt8> = []

    init(_ socket: consuming Descriptor) { self.socket = socket }

    /// The file descriptor to poll for reading, and for writing while `hasPendingWrites` is true.
    public var descriptor: Int32 { socket.rawValue }

    /// Whether output is buffered. If so, call `flush` when the descriptor becomes writable.
    public var hasPendingWrites: Bool { !pending.isEmpty }

    /// The number of bytes that are buffered: an incomplete line, and output that the peer hasn't read.
    public var bufferedByteCount: Int { partialLine.count + pending.count }

    /// The effective user ID that the peer had when it connected; nil if the kernel doesn't tell.
    public var peerUserID: UInt32? { socket.peerUserID }

    /// Reads the available lines. Throws EMSGSIZE for a line longer than `maxLineLength`; close the connection then.
    public func receive(maxLineLength: Int = UnixConnection.maxLineLength) throws(SystemError) -> Received {
        var received = Received()
        var buffer = [UInt8](repeating: 0, count: Self.maxLineLength)
        // Limit the reads per call, so that a peer that never stops writing cannot monopolize the thread.
        for _ in 0..<4 {
            let count = recv(socket.rawValue, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            if count < 0 {
                if errno == EAGAIN || errno == EINTR { break }
                throw .fromErrno("read from the control socket")
            }
            guard count > 0 else {
                received.isEOF = true
                break
            }
            partialLine += buffer.prefix(count)
            // Scanning a long line again after each read would take quadratic time.
            guard buffer.prefix(count).contains(10) || partialLine.count > maxLineLength else { continue }
            received.lines += try LineBuffer.takeLines(from: &partialLine, maxLength: maxLineLength)
        }
        return received
    }

    /// Sends as much text as the socket accepts and buffers the rest. Throws ENOBUFS beyond `maxPendingBytes`.
    public func send(_ text: String) throws(SystemError) {
        guard pending.count + text.utf8.count <= Self.maxPendingBytes else {
            throw SystemError(operation: "answer on the control socket", code: ENOBUFS)
        }
        pending.append(contentsOf: text.utf8)
        try flush()
    }

    /// Writes as much buffered output as the socket accepts.
    public func flush() throws(SystemError) {
        while !pending.isEmpty {
            let count = pending.withUnsafeBytes {
                Glibc.send(socket.rawValue, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
            }
            if count < 0 {
                if errno == EINTR { continue }
                if errno == EAGAIN { return }
                throw .fromErrno("answer on the control socket")
            }
            pending = pending.dropFirst(count)
        }
        pending = []
    }
}

/// Splits a byte stream into lines.
enum LineBuffer {
    /// Removes and returns the complete lines at the start of `bytes`. Invalid UTF-8 is replaced.
    static func takeLines(from bytes: inout [UInt8], maxLength: Int) throws(SystemError) -> [String] {
        let lines = bytes.split(separator: 10, omittingEmptySubsequences: false)
        guard lines.allSatisfy({ $0.count <= maxLength }) else {
            throw SystemError(operation: "read a line longer than \(maxLength) bytes", code: EMSGSIZE)
        }
        bytes = lines.last.map(Array.init) ?? []
        return lines.dropLast().map { String(decoding: $0.last == 13 ? $0.dropLast() : $0, as: UTF8.self) }
    }
}
