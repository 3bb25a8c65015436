internal import ControlAPI
internal import SystemPackage

/// Checks the permissions of the configuration file, which holds the cluster key.
enum KeyFileCheck {
    /// The boot partition is FAT, which has no file permissions to fix.
    private static let bootPartitionPrefix = "/boot/"

    /// Reports a problem if the file is unreadable. Call it with the service's file permissions; `owner` is the
    /// service's user.
    static func checkReadable(_ path: String?, owner: String) -> [Finding] {
        guard let path, case let code = DirectoryChecks.tryOpen(path), code != 0 else { return [] }
        return [
            .problem(
                "configuration", "the service can't read \(path): \(Errno(rawValue: code))",
                unaffected: "a running daemon: it keeps its old settings",
                advice: "sudo chown \(owner) \(path)")
        ]
    }

    /// A warning if the file is world-readable; nil if it isn't, or doesn't exist.
    static func checkNotWorldReadable(_ path: String?) -> Finding? {
        guard let path, !path.hasPrefix(bootPartitionPrefix), let status = try? Stat(path),
            status.permissions.contains(.otherRead)
        else { return nil }
        return .warning(
            "cluster key", "everyone on this machine can read it in \(path)",
            unaffected: "the cluster, as long as nobody misuses the key",
            advice: "sudo chmod o= \(path). Anyone who has the key can join the cluster.")
    }
}
