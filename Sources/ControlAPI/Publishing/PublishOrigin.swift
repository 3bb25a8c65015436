internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Where a site comes from, in words for the list of releases.
public enum PublishOrigin {
    /// `folder public on oak`, `archive site.zip on oak`, or for `-` `archive sent to oak`.
    public static func describe(_ site: String) -> String {
        let host = ConfigurationFile.hostName
        if site == "-" { return "archive sent to \(host)" }
        var status = stat()
        let isFolder = stat(site, &status) != 0 || status.st_mode & S_IFMT == S_IFDIR
        return "\(isFolder ? "folder" : "archive") \(lastComponent(of: site)) on \(host)"
    }

    /// The last part of a path. For `.`, that is the name of the folder that it stands for.
    private static func lastComponent(of path: String) -> String {
        let resolved = RealPath.resolve(path)
        return resolved.split(separator: "/").last.map(String.init) ?? resolved
    }
}
