internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Describes a site's source for the release list.
public enum PublishOrigin {
    /// Returns `folder public on oak`, `archive site.zip on oak`, or for `-` (stdin) `archive sent to oak`.
    public static func describe(_ site: String) -> String {
        let host = ConfigurationFile.hostName
        if site == "-" { return "archive sent to \(host)" }
        var status = stat()
        let isFolder = stat(site, &status) != 0 || status.st_mode & S_IFMT == S_IFDIR
        return "\(isFolder ? "folder" : "archive") \(lastComponent(of: site)) on \(host)"
    }

    /// Returns the last component of the resolved path, so that `.` gives the folder's real name.
    private static func lastComponent(of path: String) -> String {
        let resolved = RealPath.resolve(path)
        return resolved.split(separator: "/").last.map(String.init) ?? resolved
    }
}
