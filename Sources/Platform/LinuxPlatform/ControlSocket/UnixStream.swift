internal import CLinux
internal import Glibc

/// A blocking byte stream to a service on a Unix domain socket.
public struct UnixStream: ~Copyable, Sendable {
    private let socket: Descriptor

    private static let chunkSize = 1 << 16

    /// Connects to the listener at `path`.
    public init(path: String) throws(SystemError) {
        let socket = try Descriptor.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, "a socket")
        let code = socket.connect(to: path)
        guard code == 0 else { throw SystemError(operation: "reach \(path)", code: code) }
        self.socket = socket
    }

    /// The socket's file descriptor, for passing the rest of the stream to another reader.
    public var descriptor: Int32 { socket.rawValue }

    /// Sends all bytes. Returns false if the peer has closed the connection.
    public borrowing func send(_ bytes: ArraySlice<UInt8>) throws(SystemError) -> Bool {
        var remaining = bytes
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes {
                Glibc.send(socket.rawValue, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count < 0 && errno == EINTR { continue }
            if count < 0 && (errno == EPIPE || errno == ECONNRESET) { return false }
            try check(Int32(clamping: count), "send to a service")
            remaining = remaining.dropFirst(count)
        }
        return true
    }

    /// Sends the contents of the descriptor `source`, until end of file or until the peer closes the connection.
    public borrowing func send(contentsOf source: Int32) throws(SystemError) {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        while true {
            let count = Glibc.read(source, &buffer, buffer.count)
            if count < 0 && errno == EINTR { continue }
            try check(Int32(clamping: count), "read what is to be sent")
            guard count > 0, try send(buffer[..<count]) else { return }
        }
    }

    /// Blocks until data arrives, then returns it up to `delimiter`; nil at end of file.
    ///
    /// The delimiter is consumed, but nothing after it. `isEnd` is true if the delimiter was found.
    public borrowing func receive(upTo delimiter: UInt8) throws(SystemError) -> (bytes: ArraySlice<UInt8>, isEnd: Bool)?
    {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        let peeked = try receive(into: &buffer, buffer.count, Int32(MSG_PEEK))
        guard peeked > 0 else { return nil }
        guard let index = buffer[..<peeked].firstIndex(of: delimiter) else {
            return (buffer.prefix(try receive(into: &buffer, peeked, 0)), false)
        }
        _ = try receive(into: &buffer, index + 1, Int32(MSG_WAITALL))
        return (buffer[..<index], true)
    }

    private borrowing func receive(
        into buffer: inout [UInt8], _ count: Int, _ flags: Int32
    ) throws(SystemError) -> Int {
        while true {
            let received = recv(socket.rawValue, &buffer, count, flags)
            if received >= 0 { return received }
            // The peer closed the connection with unread data.
            if errno == ECONNRESET { return 0 }
            if errno != EINTR { throw .fromErrno("receive from a service") }
        }
    }
}
