internal import CLinux
internal import Glibc
internal import Wire

/// A uniquely owned file descriptor that is closed on deinitialization.
///
/// swift-system has no owning descriptor type. The methods call libc directly, because `FileDescriptor` throws untyped
/// errors, which would allocate on the real-time thread for every `EAGAIN`.
public struct Descriptor: ~Copyable, Sendable {
    /// The raw descriptor, valid for the lifetime of this value.
    public let rawValue: Int32

    /// Takes ownership of an open descriptor.
    public init(owning rawValue: Int32) { self.rawValue = rawValue }

    /// Takes ownership of a system call's result, or throws the current `errno` if the result is negative.
    public init(_ result: Int32, _ operation: @autoclosure () -> String) throws(SystemError) {
        guard result >= 0 else { throw .fromErrno(operation()) }
        rawValue = result
    }

    deinit { _ = close(rawValue) }

    /// Calls read(2) once. The borrow keeps the descriptor open during the call.
    borrowing func read(into buffer: inout [UInt8]) -> Int { Glibc.read(rawValue, &buffer, buffer.count) }

    /// Calls write(2) once and returns whether all bytes were written. If not, `errno` is set.
    borrowing func writeAll(_ bytes: [UInt8]) -> Bool {
        let count = Glibc.write(rawValue, bytes, bytes.count)
        // A short write does not set errno.
        if (0..<bytes.count).contains(count) { errno = EIO }
        return count == bytes.count
    }

    /// Sends all bytes on a blocking socket, without SIGPIPE.
    borrowing func sendAll(_ bytes: ArraySlice<UInt8>, _ operation: String) throws(SystemError) {
        var remaining = bytes
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes { send(rawValue, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
            if count < 0 && errno != EINTR { throw .fromErrno(operation) }
            remaining = remaining.dropFirst(max(0, count))
        }
    }

    /// Blocks until a poll(2) event occurs. Throws ETIMEDOUT for `operation` after the deadline.
    borrowing func wait(for event: Int32, until deadline: Instant?, _ operation: String) throws(SystemError) {
        while true {
            let remaining = deadline.map { $0.nanoseconds - MonotonicClock.now().nanoseconds }
            if let remaining, remaining <= 0 { throw SystemError(operation: operation, code: ETIMEDOUT) }
            var pollDescriptor = pollfd(fd: rawValue, events: Int16(event), revents: 0)
            let count = poll(&pollDescriptor, 1, remaining.map { Int32(clamping: $0 / 1_000_000 + 1) } ?? -1)
            if count > 0 { return }
            if count < 0 && errno != EINTR { throw .fromErrno(operation) }
        }
    }

    /// Connects a Unix socket. Returns 0 or the errno.
    borrowing func connect(to path: String) -> Int32 { bramble_connect_unix(rawValue, path) == 0 ? 0 : errno }

    /// The effective user ID that a Unix socket's peer had when it connected; nil if the kernel doesn't tell.
    var peerUserID: UInt32? {
        // struct ucred: process, user and group.
        var credentials = [UInt32](repeating: .max, count: 3)
        var length = socklen_t(MemoryLayout<UInt32>.size * credentials.count)
        return getsockopt(rawValue, SOL_SOCKET, SO_PEERCRED, &credentials, &length) == 0 ? credentials[1] : nil
    }

    /// Calls flock(2) with an operation such as LOCK_EX or LOCK_UN. Returns 0 or the errno.
    @discardableResult
    borrowing func lock(_ operation: Int32) -> Int32 { flock(rawValue, operation) == 0 ? 0 : errno }

    /// Opens a close-on-exec socket; `type` may include `SOCK_NONBLOCK`.
    static func socket(
        _ family: Int32, _ type: Int32, _ proto: Int32, _ purpose: String
    ) throws(SystemError) -> Descriptor {
        try Descriptor(CLinux.socket(family, type | Int32(SOCK_CLOEXEC.rawValue), proto), "open \(purpose)")
    }

    /// Opens a non-blocking AF_PACKET socket. It receives nothing until it is bound to a protocol, so a filter can be
    /// attached first.
    static func packetSocket(_ type: Int32, _ purpose: String = "a packet socket") throws(SystemError) -> Descriptor {
        do throws(SystemError) {
            return try Descriptor.socket(AF_PACKET, type | Int32(SOCK_NONBLOCK.rawValue), 0, purpose)
        } catch {
            throw error.withAdvice(error.code == EPERM ? rawSocketAdvice : nil)
        }
    }
}

/// Throws a `SystemError` for `operation` with the current `errno` if `result` is negative.
func check(_ result: Int32, _ operation: @autoclosure () -> String) throws(SystemError) {
    if result < 0 { throw .fromErrno(operation()) }
}
