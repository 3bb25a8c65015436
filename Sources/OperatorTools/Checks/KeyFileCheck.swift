internal import Glibc
internal import LinuxPlatform

/// Who can read the file that holds the cluster's key.
enum KeyFileCheck {
    /// The boot partition is FAT, which knows no owners: there is nothing to change.
    private static let bootPartitionPrefix = "/boot/"

    /// A problem where the one who looks, who is the service, cannot read it; `owner` is to have it.
    static func checkReadable(_ path: String?, owner: String) -> [Finding] {
        guard let path, case let code = DirectoryChecks.openError(path), code != 0 else { return [] }
        return [
            .problem(
                "configuration", "the service can't read \(path): \(SystemError(operation: "", code: code).reason)",
                unaffected: "a running daemon: it keeps its old settings",
                advice: "sudo chown \(owner) \(path)")
        ]
    }

    /// A warning where everybody on this machine can read the key; nil where not, or where there is no file.
    static func checkNotWorldReadable(_ path: String?) -> Finding? {
        var status = stat()
        guard let path, !path.hasPrefix(bootPartitionPrefix), stat(path, &status) == 0, status.st_mode & S_IROTH != 0
        else {
            return nil
        }
        return .warning(
            "cluster key", "everyone on this machine can read it in \(path)",
            unaffected: "the cluster, as long as nobody misuses the key",
            advice: "sudo chmod o= \(path). Anyone who has the key can join the cluster.")
    }
}
