internal import CLinux
internal import Glibc

/// A file descriptor that has one owner and is closed when the owner goes away.
public struct Descriptor: ~Copyable, Sendable {
    /// The number that the kernel knows it by; valid as long as this value lives.
    public let rawValue: Int32

    /// Takes over an open descriptor.
    public init(owning rawValue: Int32) { self.rawValue = rawValue }

    /// Takes over the result of a call, or throws the call's error if it is negative.
    public init(_ result: Int32, _ operation: @autoclosure () -> String) throws(SystemError) {
        guard result >= 0 else { throw .fromErrno(operation()) }
        rawValue = result
    }

    deinit { _ = close(rawValue) }

    /// Reads once; the borrow keeps the descriptor open for the time of the call.
    borrowing func read(into buffer: inout [UInt8]) -> Int { Glibc.read(rawValue, &buffer, buffer.count) }

    /// Writes once, and says whether all bytes went; if not, `errno` says why.
    borrowing func writeAll(_ bytes: [UInt8]) -> Bool {
        let count = Glibc.write(rawValue, bytes, bytes.count)
        // The kernel took some of them, and so gave no reason.
        if (0..<bytes.count).contains(count) { errno = EIO }
        return count == bytes.count
    }

    /// Connects a Unix socket: 0, or the error number.
    borrowing func connect(to path: String) -> Int32 { bramble_connect_unix(rawValue, path) == 0 ? 0 : errno }

    /// Takes (LOCK_EX and so on) or gives back (LOCK_UN) the lock on an open file: 0, or the error number.
    @discardableResult
    borrowing func lock(_ operation: Int32) -> Int32 { flock(rawValue, operation) == 0 ? 0 : errno }

    /// A socket that closes on exec; `type` may carry `SOCK_NONBLOCK`.
    static func socket(
        _ family: Int32, _ type: Int32, _ proto: Int32, _ purpose: String
    ) throws(SystemError) -> Descriptor {
        try Descriptor(CLinux.socket(family, type | Int32(SOCK_CLOEXEC.rawValue), proto), "open \(purpose)")
    }
}

/// Throws `call` with the current error number if `result` is negative.
func check(_ result: Int32, _ operation: @autoclosure () -> String) throws(SystemError) {
    if result < 0 { throw .fromErrno(operation()) }
}
