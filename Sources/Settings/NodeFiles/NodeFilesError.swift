internal import Glibc
internal import SystemPackage

/// An error reading or writing the node's files. Any existing file is left intact.
public enum NodeFilesError: Error, CustomStringConvertible {
    /// A system call failed; the payload is the attempted operation and the errno value.
    case system(String, Int32)
    /// The identity file at this path is corrupt.
    case corruptIdentity(String)
    /// The key ring file at this path is corrupt.
    case corruptKeys(String)
    /// The pairing file at this path is corrupt.
    case corruptPairing(String)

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
        case .corruptIdentity(let path):
            "\(path) is damaged: it should have a line `node` with 32 hexadecimal digits and a line `boot` with a "
                + "number. Remove it; the node then gets a new identity at its next start. Nothing else is lost."
        case .corruptPairing(let path):
            "\(path) is damaged: it should have this node's pairing key and its cluster's key. Remove it; the node "
                + "then looks for other nodes again at its next start (to let it into a cluster, run `bramble admit` "
                + "there). Or run `sudo bramble key show` on another node, and put the line that it prints into "
                + "[cluster] in bramble.toml here. Nothing else is lost."
        case .corruptKeys(let path):
            "\(path) is damaged: it should have the cluster's newer keys. This node uses the key in bramble.toml, or "
                + "the one from pairing. If the cluster has dropped that key, run `sudo bramble key show` on another "
                + "node, put the line that it prints into [cluster] in bramble.toml here, and restart bramble."
        }
    }
}
