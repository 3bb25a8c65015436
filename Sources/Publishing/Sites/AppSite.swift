public import Wire

/// The programs of apps travel as sites of hosts do: every node has the same releases of them, and people can go back to an earlier one.
///
/// Their hosts have names that exist nowhere, and no visitor gets anything there.
public enum AppSite {
    private static let hostSuffix = ".bramble-app"

    /// The host under which an app's program is kept; nil for a name that no host can have.
    public static func host(of app: String) -> HostName? { HostName(app + hostSuffix) }

    /// The app whose program is kept under the name of this host; nil if it is the host of a real site.
    public static func app(of host: HostName) -> String? {
        guard host.description.hasSuffix(hostSuffix) else { return nil }
        return String(host.description.dropLast(hostSuffix.count))
    }

    /// The only file of such a release: the program's folder as an archive.
    public static let archiveName = "app.tar.gz"

    /// What people call the site of a host: for the program of an app, they know no host.
    public static func displayName(_ host: HostName) -> String { app(of: host).map { "the app \($0)" } ?? "\(host)" }
}
