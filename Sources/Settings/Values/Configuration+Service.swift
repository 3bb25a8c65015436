internal import Balancing
internal import Wire

extension Configuration {
    /// A TCP service that not every node has, such as the database that may be written to: the floating address leads to the
    /// nodes whose check passes.
    public struct Service: Hashable, Sendable {
        /// Its port at the floating addresses.
        public var port: UInt16 = 0
        /// Its port on the nodes.
        public var targetPort: UInt16 = 0
        /// The port of the web server on the same node that tells whether it is there; 0 if it is enough that its own port accepts
        /// connections.
        public var checkPort: UInt16 = 0
        /// What to ask there.
        public var checkPath = ""

        /// A service with all defaults.
        public init() {}
    }

    /// Reads each `[[service]]`.
    mutating func readServices(_ reader: inout SettingReader) {
        var services: [Service] = []
        reader.forEachArrayTable("service", keys: ["port", "to", "check"]) { reader, section in
            var service = Service()
            reader.read(section, "port", into: &service.port, Self.parsePort)
            service.targetPort = service.port
            reader.read(section, "to", into: &service.targetPort, Self.parsePort)
            reader.read(section, "check", into: &service) { [service] node throws(SettingProblem) in
                try service.withHealthCheck(from: node)
            }
            validateService(service, section, among: services, &reader)
            services.append(service)
        }
        if !services.isEmpty, floating.mode == .standard || floating.usesVirtualMAC {
            let setting = floating.mode == .standard ? "mode = \"standard\"" : "virtual_mac = true"
            let problem = SettingProblem("does nothing with [floating] \(setting)", advice: "Remove one of them.")
            reader.report("service[0]", nil, problem, severity: .warning)
        }
        if !services.isEmpty, !http.addresses.isEmpty {
            let problem = SettingProblem("does nothing with [http] addresses", advice: "Remove one of them.")
            reader.report("service[0]", nil, problem, severity: .warning)
        }
        if services.count > ShareAnnouncement.maxServices {
            let problem = SettingProblem(
                "is there \(services.count) times, and \(ShareAnnouncement.maxServices) are the most")
            reader.report("service[\(ShareAnnouncement.maxServices)]", nil, problem)
        }
        self.services = services
    }

    private func validateService(
        _ service: Service, _ section: String, among others: [Service], _ reader: inout SettingReader
    ) {
        guard reader.has(section, "port") else {
            let problem = SettingProblem("is missing", advice: "Add it, such as port = 5432.")
            return reader.report("\(section).port", nil, problem)
        }
        guard service.port > 0 else { return }
        if [http.port, https.port, cluster.port, cluster.port &+ 1].contains(service.port) {
            let problem = SettingProblem("is Bramble's own port", advice: "Use another port for the service.")
            reader.report("\(section).port", .integer(Int64(service.port)), problem)
        }
        if others.contains(where: { $0.port == service.port }) {
            let problem = SettingProblem(
                "belongs to another service already", advice: "Give each service a port of its own.")
            reader.report("\(section).port", .integer(Int64(service.port)), problem)
        }
    }
}

extension Configuration.Service: CustomStringConvertible {
    /// All that the settings say of it, in a line.
    public var description: String {
        "port \(port)" + (targetPort == port ? "" : " to \(targetPort)") + (checkPort == 0 ? "" : ", check \(checkURL)")
    }

    /// The check as people write it.
    public var checkURL: String { checkPort == 0 ? "" : "http://:\(checkPort)\(checkPath)" }

    /// The service with a check such as `http://:8008/primary`: without a host, for each node asks itself.
    fileprivate func withHealthCheck(from node: TOMLNode) throws(SettingProblem) -> Configuration.Service {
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
        var service = self
        (service.checkPort, service.checkPath) = (port, path.isEmpty ? "/" : String(path))
        return service
    }
}
