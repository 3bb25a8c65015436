internal import LinuxPlatform
internal import Settings
internal import SystemPackage

/// Describes a site's source for the release list.
public enum PublishOrigin {
    /// Returns `folder public on oak`, `archive site.zip on oak`, or for `-` (stdin) `archive sent to oak`.
    public static func describe(_ site: String) -> String {
        let host = ConfigurationFile.hostName
        if site == "-" { return "archive sent to \(host)" }
        let isFolder = ((try? Stat(site))?.type ?? .directory) == .directory
        return "\(isFolder ? "folder" : "archive") \(lastComponent(of: site)) on \(host)"
    }

    /// Returns the last component of the resolved path, so that `.` gives the folder's real name.
    private static func lastComponent(of path: String) -> String {
        let resolved = RealPath.resolve(path)
        return FilePath(resolved).lastComponent?.string ?? resolved
    }
}
