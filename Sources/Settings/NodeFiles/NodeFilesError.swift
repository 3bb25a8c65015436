internal import Glibc
internal import LinuxPlatform

/// Why the node's own files cannot be used. Nothing was changed: an older file is still whole.
public enum NodeFilesError: Error, CustomStringConvertible {
    /// A system call failed with this error number.
    case system(String, Int32)
    /// The identity is there but makes no sense.
    case corruptIdentity(String)
    /// The keys are there but make no sense.
    case corruptKeys(String)
    /// The record of pairing is there but makes no sense.
    case corruptPairing(String)

    /// The failure of the last call, whose error number is read before the words are put together.
    static func fromErrno(_ operation: @autoclosure () -> String) -> NodeFilesError {
        let code = errno
        return .system(operation(), code)
    }

    /// What happened, what still works and what to do.
    public var description: String {
        switch self {
        case .system(let operation, let code):
            "can't \(operation): \(SystemError(operation: "", code: code).reason). This node must be able to write to its "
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
