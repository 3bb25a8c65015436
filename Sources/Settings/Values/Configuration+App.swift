public import Balancing
public import Wire

extension Configuration {
    /// A program of the user's that answers behind the floating address.
    public struct App: Hashable, Sendable {
        /// Its name.
        public var name = ""
        /// Where its part of the site begins; empty if it answers for hosts.
        public var path = ""
        /// The hosts for which it answers, whatever the path.
        public var hosts: [HostName] = []
        /// The paths of single hosts for which it answers.
        public var routes: [HostPath] = []
        /// The port at which it listens on each node that runs it.
        public var port: UInt16 = 0
        /// The address that tells whether it is well; empty if it is well as soon as its port accepts connections.
        public var check = ""
        /// Whether it gets addresses without `path`, or without the path of its route.
        public var strips = false
        /// How requests are spread over the nodes.
        public var balance = Balance.nearest
        /// How many requests of one node a copy gets at once; nil for any number.
        public var limit: Int?
        /// The web servers that answer if no node can.
        public var backups: [WebOrigin] = []
        /// How many bytes of memory its program may take, if it was published; nil for the usual share.
        public var memory: Int?
        /// How long a new program may take until it answers.
        public var startTimeout = Duration.seconds(60)
        /// How long a connection to it may take.
        public var connectTimeout = Duration.seconds(1)
        /// How long a request may wait until a copy has room for it.
        public var queueTimeout = Duration.seconds(10)
        /// How long it may take until its answer begins.
        public var answerTimeout = Duration.seconds(60)
        /// How long nothing may come once the answer has begun.
        public var idleTimeout = Duration.seconds(3600)

        /// An app with all defaults.
        public init() {}

        /// Its hosts and its routes, as routes.
        var allRoutes: [HostPath] { hosts.map { HostPath(host: $0, path: "/") } + routes }
    }

    private static let appKeys = [
        "name", "path", "names", "routes", "port", "check", "strip", "balance", "limit", "backup", "memory",
        "start_timeout", "connect_timeout", "queue_timeout", "answer_timeout", "idle_timeout",
    ]

    /// Reads each `[[app]]`.
    mutating func readApps(_ reader: inout SettingReader) {
        var apps: [App] = []
        reader.readEach("app", keys: Self.appKeys) { reader, section in
            var app = App()
            reader.read(section, "name", into: &app.name, App.readName)
            reader.read(section, "path", into: &app.path, App.readPath)
            reader.readList(section, "names", into: &app.hosts, SettingKinds.hostName)
            reader.readList(section, "routes", into: &app.routes, App.readRoute)
            reader.read(section, "port", into: &app.port) { node throws(Complaint) in
                try SettingKinds.integer(node, in: 1...65535)
            }
            reader.read(section, "check", into: &app.check, App.readCheck)
            reader.read(section, "strip", into: &app.strips, SettingKinds.flag)
            reader.read(section, "balance", into: &app.balance) { node throws(Complaint) in
                try SettingKinds.choice(node, Balance.self)
            }
            reader.read(section, "limit", into: &app.limit) { node throws(Complaint) in
                try SettingKinds.integer(node, in: 1...10_000)
            }
            reader.readList(section, "backup", into: &app.backups) { [floating] node throws(Complaint) in
                try App.readBackup(node, floating.addresses)
            }
            reader.read(section, "memory", into: &app.memory) { node throws(Complaint) in
                try SizeText.read(node, in: 8 << 20...64 << 30)
            }
            reader.read(section, "start_timeout", into: &app.startTimeout, App.readTime)
            reader.read(section, "queue_timeout", into: &app.queueTimeout, App.readTime)
            reader.read(section, "connect_timeout", into: &app.connectTimeout) { node throws(Complaint) in
                try SettingKinds.duration(node, in: .milliseconds(10) ... .seconds(60))
            }
            reader.read(section, "answer_timeout", into: &app.answerTimeout, App.readTime)
            reader.read(section, "idle_timeout", into: &app.idleTimeout, App.readTime)
            reportGaps(in: app, section, &reader)
            reportDoubles(of: app, among: apps, section, &reader)
            apps.append(app)
        }
        if apps.count > CopyReport.most {
            let complaint = Complaint("is there \(apps.count) times, and \(CopyReport.most) apps are the most")
            reader.report("app[\(CopyReport.most)]", nil, complaint)
        }
        self.apps = apps
    }

    private func reportGaps(in app: App, _ section: String, _ reader: inout SettingReader) {
        for (key, example) in [("name", "name = \"guestbook\""), ("port", "port = 8000")]
        where !reader.has(section, key) {
            reader.report("\(section).\(key)", nil, Complaint("is missing", advice: "Add it, such as \(example)."))
        }
        if !reader.has(section, "path"), !reader.has(section, "names"), !reader.has(section, "routes") {
            let complaint = Complaint(
                "is missing, and so is names: visitors couldn't open the app",
                advice: "Add path = \"/guestbook\", or names = [\"book.example.org\"].")
            reader.report("\(section).path", nil, complaint)
        }
        if [http.port, https.port, cluster.port, cluster.port &+ 1].contains(app.port), reader.has(section, "port") {
            let complaint = Complaint(
                "is Bramble's own port, so each request would go round in circles",
                advice: "Use the port at which your program listens.")
            reader.report("\(section).port", .integer(Int64(app.port)), complaint)
        }
        if app.strips, app.path.isEmpty, app.routes.isEmpty {
            let complaint = Complaint("does nothing without path")
            reader.report("\(section).strip", .boolean(true), complaint, severity: .warning)
        }
    }

    private func reportDoubles(of app: App, among others: [App], _ section: String, _ reader: inout SettingReader) {
        if !app.name.isEmpty, others.contains(where: { $0.name == app.name }) {
            let complaint = Complaint("is the name of another app, too", advice: "Give each app a name of its own.")
            reader.report("\(section).name", .string(app.name), complaint)
        }
        if !app.path.isEmpty, let other = others.first(where: { $0.path == app.path }) {
            let complaint = Complaint("belongs to the app \(other.name) already", advice: "Give each app another path.")
            reader.report("\(section).path", .string(app.path), complaint)
        }
        for route in app.allRoutes {
            let owner = others.first { $0.allRoutes.contains(route) }?.name
            // A site can leave one of its paths to an app.
            let hasSite = route.path == "/" && hosts.contains { ([$0.host] + $0.names).contains(route.host) }
            let (key, host) = app.routes.contains(route) ? ("routes", "\(route)") : ("names", "\(route.host)")
            guard owner != nil || hasSite else { continue }
            let complaint = Complaint(
                "has \(host), which belongs to \(owner.map { "the app \($0)" } ?? "a site") already",
                advice: "Leave it out of one.")
            reader.report("\(section).\(key)", nil, complaint)
        }
    }
}

extension Configuration.App: CustomStringConvertible {
    /// All that the settings say of it, in a line.
    public var description: String {
        let times = [connectTimeout, answerTimeout, idleTimeout].map(DurationText.write).joined(separator: "/")
        let places = [path].filter { !$0.isEmpty } + hosts.map(\.description) + routes.map(\.description)
        return "\(name): \(places.joined(separator: ", ")) at port \(port), \(balance.rawValue), \(times)"
            + (check.isEmpty ? "" : ", check \(check)") + (strips ? ", strip" : "")
            + (limit.map { ", limit \($0), queue \(DurationText.write(queueTimeout))" } ?? "")
            + (memory.map { ", memory \(SizeText.write($0))" } ?? "")
            + (startTimeout == .seconds(60) ? "" : ", start \(DurationText.write(startTimeout))")
            + backups.map { ", backup \($0)" }.joined()
    }
}

extension Configuration.App {
    fileprivate static func readName(_ node: TOMLNode) throws(Complaint) -> String {
        let name = try SettingKinds.text(node)
        let isPlain = name.utf8.allSatisfy { byte in
            (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte) || byte == UInt8(ascii: "-")
        }
        guard isPlain, (1...CopyReport.longestName).contains(name.utf8.count), !name.hasPrefix("-") else {
            throw Complaint(
                "must be 1 to \(CopyReport.longestName) small letters, digits and hyphens, such as \"guestbook\"")
        }
        return name
    }

    fileprivate static func readRoute(_ node: TOMLNode) throws(Complaint) -> HostPath {
        let text = try SettingKinds.text(node)
        let name = text.prefix { $0 != "/" }
        guard let host = HostName(name) else {
            throw Complaint(
                "must be a host and a path, such as \"shop.example.org/api\"",
                advice: "Leave out https:// and the port. For a path at every host, use path.")
        }
        let path = text.dropFirst(name.count)
        return HostPath(host: host, path: try plainPath(path.isEmpty ? "/" : String(path)))
    }

    fileprivate static func readPath(_ node: TOMLNode) throws(Complaint) -> String {
        try plainPath(SettingKinds.text(node))
    }

    private static func plainPath(_ path: String) throws(Complaint) -> String {
        guard path.hasPrefix("/") else { throw Complaint("must start with /, such as \"/guestbook\"") }
        guard !path.contains(where: { "*?#%".contains($0) }) else {
            throw Complaint(
                "must be a plain path, without *, %, ? or #", advice: "The app gets all that is below it, too.")
        }
        let parts = path.split(separator: "/")
        guard path.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), !parts.contains("."), !parts.contains("..") else {
            throw Complaint("must be a path, such as \"/guestbook\"")
        }
        guard parts.first != ".bramble" else { throw Complaint("can't be below /.bramble, which belongs to the node") }
        return "/" + parts.joined(separator: "/")
    }

    fileprivate static func readCheck(_ node: TOMLNode) throws(Complaint) -> String {
        let check = try SettingKinds.text(node)
        guard check.isEmpty || check.hasPrefix("/"), check.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw Complaint(
                "must be an address in your app that starts with /, such as \"/up\"",
                advice: "Leave it out if it's enough that the port accepts connections.")
        }
        return check
    }

    fileprivate static func readBackup(
        _ node: TOMLNode, _ floating: [IPAddress]
    ) throws(Complaint) -> WebOrigin {
        guard let origin = WebOrigin(try SettingKinds.text(node)) else {
            throw Complaint("must be the address of a web server, such as \"https://guestbook.example.org\"")
        }
        if let address = IPAddress(origin.host), floating.contains(address) {
            throw Complaint("is the floating address, so each request would go round in circles")
        }
        return origin
    }

    fileprivate static func readTime(_ node: TOMLNode) throws(Complaint) -> Duration {
        try SettingKinds.duration(node, in: .milliseconds(100) ... .seconds(86400))
    }
}
