internal import Wire

extension Configuration {
    /// Reads each `[sites."blog.example.org"]`.
    mutating func readHosts(_ reader: inout SettingReader) {
        var hosts: [Host] = []
        reader.readNamed("sites", keys: ["names", "fallback", "listings"]) { reader, name, section in
            guard let host = HostName(name), name.contains(".") else {
                let complaint = Complaint(
                    "must be the name of a host, in quotes",
                    advice: "Write [sites.\"blog.example.org\"] on its own line.")
                return reader.report(section, nil, complaint)
            }
            var new = Host(host)
            reader.readList(section, "names", into: &new.names) { node throws(Complaint) in
                guard let name = HostName(try SettingKinds.text(node)) else {
                    throw Complaint("must be the name of a host, such as \"www.example.org\"")
                }
                return name
            }
            reader.read(section, "fallback", into: &new.site.fallback, SettingKinds.sitePath)
            reader.read(section, "listings", into: &new.site.hasListings, SettingKinds.flag)
            for name in [host] + new.names where hosts.contains(where: { ([$0.host] + $0.names).contains(name) }) {
                let complaint = Complaint("has \(name), which another site has already", advice: "Leave it out of one.")
                reader.report(section, nil, complaint)
            }
            hosts.append(new)
        }
        self.hosts = hosts
    }
}
