internal import Balancing
internal import Wire

extension Configuration {
    /// A `[[service]]` section: a TCP service that only some nodes provide, such as a primary database. Connections to
    /// the floating address go to the nodes whose health check passes.
    public struct Service: Hashable, Sendable {
        /// The service's port on the floating addresses.
        public var port: UInt16 = 0
        /// The service's port on the nodes.
        public var targetPort: UInt16 = 0
        /// The local port of the HTTP health check; 0 to check only that the service's port accepts connections.
        public var checkPort: UInt16 = 0
        /// The path of the HTTP health check.
        public var checkPath = ""

        /// The image that Bramble runs it in, if any.
        public var container = Container()
        /// The container's environment variables. The values are secret.
        public var environment: [String: String] = [:]
        /// The container's memory limit, in bytes; nil for the default share.
        public var memoryLimit: Int?

        /// Creates a service with default settings.
        public init() {}

        /// The app as which Bramble runs the service; nil without an image.
        public var program: App? {
            guard container.isEnabled else { return nil }
            var app = App()
            (app.name, app.port, app.container) = ("service-\(port)", targetPort, container)
            (app.container.port, app.container.isService) = (targetPort, true)
            (app.environment, app.memoryLimit) = (environment, memoryLimit)
            return app
        }
    }

    /// Reads each `[[service]]`.
    mutating func readServices(_ reader: inout SettingReader) {
        var services: [Service] = []
        reader.forEachArrayTable("service", keys: SectionField.service.map(\.field.key)) { reader, section in
            var service = reader.read(SectionField.service, in: section, defaults: Service())
            if service.targetPort == 0 { service.targetPort = service.port }
            validateService(service, section, among: services, &reader)
            services.append(service)
        }
        if !services.isEmpty, floating.mode == .standard {
            let problem = SettingProblem(
                "does nothing with [floating] mode = \"standard\"", advice: "Remove one of them.")
            reader.report("service[0]", nil, problem, severity: .warning)
        }
        if !services.isEmpty, !http.addresses.isEmpty {
            let problem = SettingProblem("does nothing with [http] addresses", advice: "Remove one of them.")
            reader.report("service[0]", nil, problem, severity: .warning)
        }
        if services.count > ShareAnnouncement.maxServices {
            let problem = SettingProblem(
                "there are \(services.count) services, but the limit is \(ShareAnnouncement.maxServices)")
            reader.report("service[\(ShareAnnouncement.maxServices)]", nil, problem)
        }
        self.services = services
        if programs.count > UpstreamReport.maxPerMessage, apps.count <= UpstreamReport.maxPerMessage {
            let problem = SettingProblem(
                "there are \(programs.count) apps and services with an image, but the limit is \(UpstreamReport.maxPerMessage)"
            )
            reader.report("service[\(services.count - 1)]", nil, problem)
        }
    }

    private func validateService(
        _ service: Service, _ section: String, among others: [Service], _ reader: inout SettingReader
    ) {
        guard service.port > 0 else { return }
        if [http.port, https.port, cluster.port, cluster.port &+ 1].contains(service.port) {
            let problem = SettingProblem("is Bramble's own port", advice: "Use another port for the service.")
            reader.report("\(section).port", .integer(Int64(service.port)), problem)
        }
        service.container.validate(memory: service.memoryLimit, in: section, &reader)
        if let program = service.program {
            if let other = (apps + others.compactMap(\.program)).first(where: {
                $0.name == program.name || $0.port == program.port
            }) {
                let problem = SettingProblem(
                    "can't run beside \(other.name), which has its name or its port", advice: "Change one of them.")
                reader.report("\(section).image", nil, problem)
            }
            if ![0, service.targetPort].contains(service.checkPort) {
                let problem = SettingProblem(
                    "can't reach the container, of which only port \(service.targetPort) is open",
                    advice: "Use that port, or leave check out.")
                reader.report("\(section).check", nil, problem)
            }
        }
        if others.contains(where: { $0.port == service.port }) {
            let problem = SettingProblem(
                "belongs to another service already", advice: "Give each service a port of its own.")
            reader.report("\(section).port", .integer(Int64(service.port)), problem)
        }
    }
}

extension Configuration.Service: CustomStringConvertible {
    /// A one-line summary of the service's settings.
    public var description: String {
        "port \(port)" + (targetPort == port ? "" : " to \(targetPort)")
            + (Self.url(of: healthCheck).map { ", check \($0)" } ?? "") + "\(container)"
            + (memoryLimit.map { ", memory \(SizeFormat.format($0))" } ?? "")
    }

    /// The two properties that the key `check` sets.
    var healthCheck: (port: UInt16, path: String) {
        get { (checkPort, checkPath) }
        set { (checkPort, checkPath) = newValue }
    }

    /// Returns the URL of a health check as written in the file; nil for none.
    static func url(of check: (port: UInt16, path: String)) -> String? {
        check.port == 0 ? nil : "http://:\(check.port)\(check.path)"
    }

    /// Parses a URL such as `http://:8008/primary`. It has no host because each node checks itself.
    static func parseHealthCheck(_ node: TOMLNode) throws(SettingProblem) -> (port: UInt16, path: String) {
        let text = try SettingParser.string(node)
        let problem = SettingProblem(
            "must start with http://: and a port, such as \"http://:8008/primary\"",
            advice:
                "There's no host, because each node asks itself. Leave check out if it's enough that the port accepts "
                + "connections.")
        guard text.hasPrefix("http://:"), text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { throw problem }
        let rest = text.dropFirst(8)
        let digits = rest.prefix { $0.isASCII && $0.isNumber }
        let path = rest.dropFirst(digits.count)
        guard let port = UInt16(digits), port > 0, path.isEmpty || path.hasPrefix("/") else { throw problem }
        return (port, path.isEmpty ? "/" : String(path))
    }
}
