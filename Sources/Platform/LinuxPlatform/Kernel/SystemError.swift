internal import Glibc
internal import SystemPackage

/// A failed system call: the operation, the errno, and advice for the user.
public struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A human-readable description of what was attempted, such as `bind UDP port 7373`.
    public let operation: String
    /// The kernel's error number (errno).
    public let code: Int32
    /// A complete sentence that tells the user how to fix the problem, if known.
    public let advice: String?

    /// Creates an error for `operation` with the errno `code`.
    public init(operation: String, code: Int32, advice: String? = nil) {
        self.operation = operation
        self.code = code
        self.advice = advice
    }

    /// Creates an error from this thread's current `errno`. Call it immediately after the failed system call.
    ///
    /// `errno` is read first, because building the description or the advice may make system calls that overwrite it.
    public static func fromErrno(
        _ operation: @autoclosure () -> String, advice: (Int32) -> String? = { _ in nil }
    ) -> SystemError {
        let code = errno
        return SystemError(operation: operation(), code: code, advice: advice(code))
    }

    /// The strerror(3) text for the error number, such as `Permission denied`.
    public var reason: String { Errno(rawValue: code).description }

    /// A one-line message: what failed, why, and what to do.
    public var description: String {
        let failure = "can't \(operation): \(reason)"
        guard let advice else { return failure }
        return "\(failure). \(advice)"
    }

    /// Returns a copy of this error with the given advice.
    func withAdvice(_ advice: String?) -> SystemError { SystemError(operation: operation, code: code, advice: advice) }
}
