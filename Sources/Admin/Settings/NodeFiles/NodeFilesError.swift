internal import Glibc
internal import LinuxPlatform
internal import SystemPackage

/// An error reading or writing the node's files. Any existing file is left intact.
public enum NodeFilesError: Error, CustomStringConvertible {
    /// A system call failed; the payload is the attempted operation and the errno value.
    case system(String, Int32)
    /// No intact copy is left of the state file at this path.
    case lost(String)

    init(_ error: SystemError) { self = .system(error.operation, error.code) }

    /// Makes an error from the current `errno`, which is read before `operation` is evaluated.
    static func fromErrno(_ operation: @autoclosure () -> String) -> NodeFilesError {
        let code = errno
        return .system(operation(), code)
    }

    /// The error, its impact and how to fix it.
    public var description: String {
        switch self {
        case .system(let operation, let code):
            "can't \(operation): \(Errno(rawValue: code)). This node must be able to write to its "
                + "[node] data directory. The settings and the site aren't affected. Free some space, or set a "
                + "different directory."
        case .lost(let path):
            "\(path) is damaged or missing, and so is its copy. Restart bramble: it puts the file aside, and "
                + "`bramble status` then says what is left to do."
        }
    }
}
