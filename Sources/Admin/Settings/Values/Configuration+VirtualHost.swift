internal import Wire

extension Configuration {
    /// Reads each `[sites."blog.example.org"]`.
    mutating func readHosts(_ reader: inout SettingReader) {
        var hosts: [VirtualHost] = []
        reader.forEachNamedTable("sites", keys: SectionField.virtualHost.map(\.field.key)) { reader, name, section in
            guard let host = HostName(name), name.contains(".") else {
                let problem = SettingProblem(
                    "must be the name of a host, in quotes",
                    advice: "Write [sites.\"blog.example.org\"] on its own line.")
                return reader.report(section, nil, problem)
            }
            let virtualHost = reader.read(SectionField.virtualHost, in: section, defaults: VirtualHost(host))
            for name in [host] + virtualHost.aliases
            where hosts.contains(where: { ([$0.host] + $0.aliases).contains(name) }) {
                let problem = SettingProblem(
                    "has \(name), which another site has already", advice: "Leave it out of one.")
                reader.report(section, nil, problem)
            }
            hosts.append(virtualHost)
        }
        self.hosts = hosts
    }
}

extension Configuration.VirtualHost {
    /// The host names, for listings.
    var summary: String { ([host] + aliases).map(\.description).joined(separator: ", ") }

    static func parseAlias(_ node: TOMLNode) throws(SettingProblem) -> HostName {
        guard let name = HostName(try SettingParser.string(node)) else {
            throw SettingProblem("must be the name of a host, such as \"www.example.org\"")
        }
        return name
    }
}
