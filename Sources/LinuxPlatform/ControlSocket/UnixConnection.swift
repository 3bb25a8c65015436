internal import CLinux
internal import Glibc

/// An accepted connection that carries lines of text, without ever blocking.
public final class UnixConnection {
    /// What came in.
    public struct Received: Hashable, Sendable {
        /// Whole lines, without their ends.
        public var lines: [String] = []
        /// The other side will send no more; an unfinished last line is dropped.
        public var isEOF = false
    }

    /// The longest line that is taken (bytes).
    public static let maxLineLength = 4096
    /// How much may wait for a peer that does not read (bytes).
    public static let maxPendingBytes = 1 << 20

    private let socket: Descriptor
    private var partialLine: [UInt8] = []
    private var pending: ArraySlice<UInt8> = []

    init(_ socket: consuming Descriptor) { self.socket = socket }

    /// To be watched for reading, and for writing while `hasPendingWrites`.
    public var descriptor: Int32 { socket.rawValue }

    /// Whether something waits for room: `flush` when the descriptor can be written.
    public var hasPendingWrites: Bool { !pending.isEmpty }

    /// The lines that have arrived. A line longer than `maxLineLength` is the error EMSGSIZE: close the connection.
    public func receive() throws(SystemError) -> Received {
        var received = Received()
        var buffer = [UInt8](repeating: 0, count: Self.maxLineLength)
        // A few buffers a turn: a peer that never stops writing does not keep the thread.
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
            received.lines += try LineBuffer.takeLines(from: &partialLine, maxLength: Self.maxLineLength)
        }
        return received
    }

    /// Sends text, as much as the other side takes now; the rest waits. More than `maxPendingBytes` is the error ENOBUFS.
    public func send(_ text: String) throws(SystemError) {
        guard pending.count + text.utf8.count <= Self.maxPendingBytes else {
            throw SystemError(operation: "answer on the control socket", code: ENOBUFS)
        }
        pending.append(contentsOf: text.utf8)
        try flush()
    }

    /// Sends on what waits.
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

/// Cuts lines out of bytes as they arrive.
enum LineBuffer {
    /// Takes the whole lines from the front of `bytes`; bytes that are no UTF-8 are repaired.
    static func takeLines(from bytes: inout [UInt8], maxLength: Int) throws(SystemError) -> [String] {
        let lines = bytes.split(separator: 10, omittingEmptySubsequences: false)
        guard lines.allSatisfy({ $0.count <= maxLength }) else {
            throw SystemError(operation: "read a line longer than \(maxLength) bytes", code: EMSGSIZE)
        }
        bytes = lines.last.map(Array.init) ?? []
        return lines.dropLast().map { String(decoding: $0.last == 13 ? $0.dropLast() : $0, as: UTF8.self) }
    }
}
