public import Balancing
internal import HomeRecords
public import Wire

extension Configuration {
    /// An `[[app]]` section: a user's program behind the reverse proxy.
    public struct App: Hashable, Sendable {
        /// The database that Bramble runs for an app.
        public enum Database: String, CaseIterable, Sendable {
            case none, postgres
        }

        /// Where an app's state folder is.
        public enum Storage: String, CaseIterable, Sendable {
            /// Each node runs the app, and has a folder of its own.
            case local
            /// One node runs the app, and the folder moves with it.
            case follow
        }

        /// The limits of a folder that follows.
        public struct Folder: Hashable, Sendable {
            /// The most that the app may store.
            public var maxBytes = 1 << 30
            /// The time between snapshots.
            public var interval = Duration.seconds(60)
        }

        /// The app's name.
        public var name = ""
        /// The path prefix routed to the app on every host; empty if it is routed only by host.
        public var path = ""
        /// The hosts whose requests all go to the app.
        public var hosts: [HostName] = []
        /// The host and path prefix pairs routed to the app.
        public var routes: [HostPath] = []
        /// The port that the app listens on, on each node that runs it.
        public var port: UInt16 = 0
        /// The image that it runs in, if any. Bramble then chooses `port`.
        public var container = Container()
        /// The path of the HTTP health check; empty to check only that the port accepts connections.
        public var healthCheckPath = ""
        /// The `Host` header of the HTTP health check; nil to try the hosts that clients use.
        public var healthCheckHost: HostName?
        /// Whether the matched path prefix is removed before a request is forwarded.
        public var stripsPrefix = false
        /// The policy for distributing requests over the nodes.
        public var balancingPolicy = LoadBalancingPolicy.nearest
        /// The maximum number of concurrent requests from one node to one upstream; nil for no limit.
        public var maxConcurrentRequests: Int?
        /// The external servers and homes to use when no node can serve the app.
        public var backups: [AppBackup] = []
        /// The memory limit of a published program, in bytes; nil for the default share.
        public var memoryLimit: Int?
        /// The environment variables of a published program. The values are secret.
        public var environment: [String: String] = [:]
        /// The database that it gets.
        public var database = Database.none
        /// Where its state folder is.
        public var storage = Storage.local
        var folderLimits = Folder()
        /// The name of the home that has its data; empty until there are several homes.
        public var home = ""
        /// Whether backups include the state folders of a published program.
        public var savesState = true
        /// How long a newly started program may take to respond.
        public var startTimeout = Duration.seconds(60)
        /// How long connecting to an upstream may take.
        public var connectTimeout = Duration.seconds(1)
        /// How long a request may wait for an upstream with free capacity.
        public var queueTimeout = Duration.seconds(10)
        /// How long the app may take to start its response.
        public var responseTimeout = Duration.seconds(60)
        /// How long a response may be idle once it has started.
        public var idleTimeout = Duration.seconds(3600)

        /// Creates an app with default settings.
        public init() {}

        /// The limits of its state folder; nil unless that follows it.
        public var folder: Folder? { storage == .follow ? folderLimits : nil }

        /// Whether it has data that several nodes share, in one home.
        public var hasSharedData: Bool { database != .none || storage == .follow }

        /// `routes` plus a root route for each of `hosts`.
        public var allRoutes: [HostPath] { hosts.map { HostPath(host: $0, path: "/") } + routes }

        /// `backups`, after the home that has the app's data. Other homes run no copy, so their requests go there.
        public var allBackups: [AppBackup] {
            !hasSharedData || home.isEmpty ? backups : [.home(home)] + backups.filter { $0 != .home(home) }
        }

        /// The value of the key `port`, which is the port inside the container if there is one.
        var statedPort: UInt16? {
            get { container.isEnabled ? container.port : port == 0 ? nil : port }
            set { (port, container.port) = (newValue ?? 0, newValue) }
        }
    }

    /// Reads each `[[app]]`.
    mutating func readApps(_ reader: inout SettingReader) {
        var apps: [App] = []
        var fields = SectionField.app(floating: floating.addresses)
        let keys = fields.map(\.field.key)
        // Within one line, a problem with `queue_timeout` is reported before one with `connect_timeout`.
        if let index = keys.firstIndex(of: "connect_timeout") { fields.swapAt(index, index + 1) }
        reader.forEachArrayTable("app", keys: keys) { reader, section in
            let app = reader.read(fields, in: section, defaults: App())
            reportMissingOrInvalidSettings(in: app, section, &reader)
            reportConflicts(of: app, among: apps, section, &reader)
            apps.append(app)
        }
        if apps.count > UpstreamReport.maxPerMessage {
            let problem = SettingProblem(
                "there are \(apps.count) apps, but the limit is \(UpstreamReport.maxPerMessage)")
            reader.report("app[\(UpstreamReport.maxPerMessage)]", nil, problem)
        }
        Container.assignPorts(to: &apps, avoiding: [http.port, https.port, cluster.port, cluster.port &+ 1])
        self.apps = apps
    }

    private func reportMissingOrInvalidSettings(in app: App, _ section: String, _ reader: inout SettingReader) {
        if !reader.hasKey(section, "port"), !app.container.isEnabled, !reader.hasErrors(in: "\(section).image") {
            reader.report("\(section).port", nil, SettingProblem("is missing", advice: "Add it, such as port = 8000."))
        }
        app.container.validate(memory: app.memoryLimit, in: section, &reader)
        if !reader.hasKey(section, "path"), !reader.hasKey(section, "names"), !reader.hasKey(section, "routes") {
            let problem = SettingProblem(
                "is missing. Visitors need a path or a host name to open the app",
                advice: "Add path = \"/guestbook\", or names = [\"book.example.org\"].")
            reader.report("\(section).path", nil, problem)
        }
        if [http.port, https.port, cluster.port, cluster.port &+ 1].contains(app.port), !app.container.isEnabled {
            let problem = SettingProblem(
                "is Bramble's own port, so each request would go round in circles",
                advice: "Use the port at which your program listens.")
            reader.report("\(section).port", .integer(Int64(app.port)), problem)
        }
        if let host = app.healthCheckHost, app.healthCheckPath.isEmpty, !reader.hasErrors(in: "\(section).check") {
            let problem = SettingProblem("does nothing without check", advice: "Add it, such as check = \"/up\".")
            reader.report("\(section).check_host", .string(host.description), problem, severity: .warning)
        }
        if !app.home.isEmpty, !app.hasSharedData, !reader.hasErrors(in: "\(section).database"),
            !reader.hasErrors(in: "\(section).data")
        {
            reader.report(
                "\(section).home", .string(app.home), SettingProblem("does nothing without database or data"),
                severity: .warning)
        }
        if app.stripsPrefix, app.path.isEmpty, app.routes.isEmpty {
            let problem = SettingProblem("does nothing without path")
            reader.report("\(section).strip", .boolean(true), problem, severity: .warning)
        }
    }

    /// Reports a name, path or host that an earlier app or a virtual host already has.
    private func reportConflicts(of app: App, among others: [App], _ section: String, _ reader: inout SettingReader) {
        if !app.name.isEmpty, others.contains(where: { $0.name == app.name }) {
            let problem = SettingProblem("is the name of another app, too", advice: "Give each app a name of its own.")
            reader.report("\(section).name", .string(app.name), problem)
        }
        if !app.path.isEmpty, let other = others.first(where: { $0.path == app.path }) {
            let problem = SettingProblem(
                "belongs to the app \(other.name) already", advice: "Give each app another path.")
            reader.report("\(section).path", .string(app.path), problem)
        }
        for route in app.allRoutes {
            let owner = others.first { $0.allRoutes.contains(route) }?.name
            // A host with its own site can still route a subpath to an app.
            let hasSite = route.path == "/" && hosts.contains { ([$0.host] + $0.aliases).contains(route.host) }
            let (key, host) = app.routes.contains(route) ? ("routes", "\(route)") : ("names", "\(route.host)")
            guard owner != nil || hasSite else { continue }
            let problem = SettingProblem(
                "has \(host), which belongs to \(owner.map { "the app \($0)" } ?? "a site") already",
                advice: "Leave it out of one.")
            reader.report("\(section).\(key)", nil, problem)
        }
    }
}

extension Configuration.App: CustomStringConvertible {
    /// A one-line summary of the app's settings, without its environment.
    public var description: String {
        let timeouts = [connectTimeout, responseTimeout, idleTimeout].map(DurationFormat.format).joined(separator: "/")
        let locations = [path].filter { !$0.isEmpty } + hosts.map(\.description) + routes.map(\.description)
        let check = "\(healthCheckHost?.description ?? "")\(healthCheckPath)"
        let place = locations.joined(separator: ", ") + (statedPort.map { " at port \($0)" } ?? "")
        return "\(name): \(place)\(container), \(balancingPolicy.rawValue), \(timeouts)"
            + (check.isEmpty ? "" : ", check \(check)") + (stripsPrefix ? ", strip" : "")
            + (maxConcurrentRequests.map { ", limit \($0), queue \(DurationFormat.format(queueTimeout))" } ?? "")
            + (memoryLimit.map { ", memory \(SizeFormat.format($0))" } ?? "")
            + (startTimeout == .seconds(60) ? "" : ", start \(DurationFormat.format(startTimeout))")
            + backups.map { ", backup \($0)" }.joined() + dataDescription
    }

    private var dataDescription: String {
        let limits = folder.map {
            ", data follows, \(SizeFormat.format($0.maxBytes)), every \(DurationFormat.format($0.interval))"
        }
        return (database == .none ? "" : ", database \(database.rawValue)") + (limits ?? "")
            + (hasSharedData && !home.isEmpty ? " in \(home)" : "")
    }
}

extension Configuration.App {
    package static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node)
        let hasValidCharacters = name.utf8.allSatisfy { byte in
            (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte) || byte == UInt8(ascii: "-")
        }
        guard hasValidCharacters, (1...UpstreamReport.maxAppNameLength).contains(name.utf8.count), !name.hasPrefix("-")
        else {
            throw SettingProblem(
                "must be 1 to \(UpstreamReport.maxAppNameLength) small letters, digits and hyphens, such as \"guestbook\""
            )
        }
        return name
    }

    static func parseHome(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node)
        guard name.isEmpty || Home.isValidName(name) else {
            throw SettingProblem("must be the name of a home, as `bramble home list` shows it")
        }
        return name
    }

    static func parseRoute(_ node: TOMLNode) throws(SettingProblem) -> HostPath {
        let text = try SettingParser.string(node)
        let name = text.prefix { $0 != "/" }
        guard let host = HostName(name) else {
            throw SettingProblem(
                "must be a host and a path, such as \"shop.example.org/api\"",
                advice: "Leave out the port. For a path at every host, use path.")
        }
        let path = text.dropFirst(name.count)
        return HostPath(host: host, path: try normalizePath(path.isEmpty ? "/" : String(path)))
    }

    static func parsePath(_ node: TOMLNode) throws(SettingProblem) -> String {
        try normalizePath(SettingParser.string(node))
    }

    private static func normalizePath(_ path: String) throws(SettingProblem) -> String {
        guard path.hasPrefix("/") else { throw SettingProblem("must start with /, such as \"/guestbook\"") }
        guard !path.contains(where: { "*?#%".contains($0) }) else {
            throw SettingProblem(
                "must be a plain path, without *, %, ? or #", advice: "The app gets all that is below it, too.")
        }
        let parts = path.split(separator: "/")
        guard path.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), !parts.contains("."), !parts.contains("..") else {
            throw SettingProblem("must be a path, such as \"/guestbook\"")
        }
        guard parts.first != ".bramble" else {
            throw SettingProblem("can't be below /.bramble, which belongs to the node")
        }
        return "/" + parts.joined(separator: "/")
    }

    static func parseHealthCheckPath(_ node: TOMLNode) throws(SettingProblem) -> String {
        let check = try SettingParser.string(node)
        guard check.isEmpty || check.hasPrefix("/"), check.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw SettingProblem(
                "must be an address in your app that starts with /, such as \"/up\"",
                advice: "Leave it out if it's enough that the port accepts connections.")
        }
        return check
    }

    /// Parses the name of a home, or a backup server's URL, which must not be one of the `floating` addresses.
    static func parseBackup(_ node: TOMLNode, _ floating: [IPAddress]) throws(SettingProblem) -> AppBackup {
        let text = try SettingParser.string(node)
        if Home.isValidName(text) { return .home(text) }
        guard let origin = WebOrigin(text) else {
            throw SettingProblem(
                "must be the address of a web server, such as \"https://guestbook.example.org\", or the name of a home")
        }
        if let address = IPAddress(origin.host), floating.contains(address) {
            throw SettingProblem("is the floating address, so each request would go round in circles")
        }
        return .server(origin)
    }
}
