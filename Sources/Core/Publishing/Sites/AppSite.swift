public import Wire

/// Maps apps to pseudo host names, so that their programs are replicated and rolled back like hosted sites.
///
/// These host names exist nowhere, and nothing is served for them.
public enum AppSite {
    private static let hostSuffix = ".bramble-app"
    private static let tunnelSuffix = ".tunnel"
    private static let hugoSuffix = ".hugo"
    private static let imageSuffix = ".image"
    private static let enginesSuffix = ".engines"

    /// Returns the pseudo host that stores an app's program; nil if the app's name gives no valid host name.
    public static func host(of app: String) -> HostName? { HostName(app + hostSuffix) }

    /// Returns the app that a pseudo host belongs to; nil for the host of a real site.
    public static func app(of host: HostName) -> String? {
        guard host.description.hasSuffix(hostSuffix) else { return nil }
        return String(host.description.dropLast(hostSuffix.count))
    }

    /// The name of the only file in an app's release: an archive of the program's folder.
    public static let archiveName = "app.tar.gz"

    /// The file that describes the image in the release of a container. `archiveName` is then only for older
    /// versions.
    public static let containerName = "container.json"
    /// The archive of the folder that a container runs.
    public static let containerProgramName = "program.tar.gz"
    /// The only file of a published `docker save` archive, before it becomes the release of a container.
    public static let imageArchiveName = "image.tar"

    /// Returns the pseudo host that stores a tunnel's program. No app has a dot in its name, so older versions
    /// replicate the program, but neither run nor serve it.
    public static func host(ofTunnel tunnel: String) -> HostName? { host(of: tunnel + tunnelSuffix) }

    /// Returns the tunnel that a pseudo host belongs to; nil for any other host.
    public static func tunnel(of host: HostName) -> String? {
        app(of: host).flatMap { $0.hasSuffix(tunnelSuffix) ? String($0.dropLast(tunnelSuffix.count)) : nil }
    }

    /// Returns the pseudo host that stores a version of Hugo.
    public static func host(ofHugo version: String) -> HostName? { host(of: version + hugoSuffix) }

    /// Returns the version of Hugo that a pseudo host stores; nil for any other host.
    public static func hugo(of host: HostName) -> String? {
        app(of: host).flatMap { $0.hasSuffix(hugoSuffix) ? String($0.dropLast(hugoSuffix.count)) : nil }
    }

    /// Returns the pseudo host that stores an image for builds. `key` stands for its reference.
    public static func host(ofBuildImage key: String) -> HostName? { host(of: key + imageSuffix) }

    /// Whether a pseudo host stores an image for builds.
    public static func isBuildImage(_ host: HostName) -> Bool { app(of: host)?.hasSuffix(imageSuffix) == true }

    /// Returns the pseudo host that stores the database engines with a major version of PostgreSQL.
    public static func host(ofEngines major: Int) -> HostName? { host(of: "\(major)" + enginesSuffix) }

    /// Returns the major version whose engines a pseudo host stores; nil for any other host.
    public static func engines(of host: HostName) -> Int? {
        app(of: host).flatMap { $0.hasSuffix(enginesSuffix) ? Int($0.dropLast(enginesSuffix.count)) : nil }
    }

    /// The pseudo host that carries the apps' state of a restore to the nodes.
    public static let restoredState = host(of: "state.restored")

    /// The pseudo hosts that linked homes don't share.
    public static let unshared = [restoredState, host(ofTunnel: "this-home")]

    /// Returns a site's name for messages: the host name, or what a pseudo host stands for.
    public static func displayName(_ host: HostName) -> String {
        if host == restoredState { return "the apps' restored state" }
        if isBuildImage(host) { return "an image for builds" }
        if let major = engines(of: host) { return "PostgreSQL \(major)" }
        if let version = hugo(of: host) { return "Hugo \(version)" }
        return tunnel(of: host).map { "the program of the tunnel \($0)" } ?? app(of: host).map { "the app \($0)" }
            ?? "\(host)"
    }
}
