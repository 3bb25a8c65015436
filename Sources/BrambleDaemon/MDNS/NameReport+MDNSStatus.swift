internal import ControlAPI
internal import Settings
internal import Wire

extension NameReport {
    /// What a node says that runs on a machine with this host name.
    init(_ name: String, _ standing: NameStanding, hostName: String = ConfigurationFile.hostName) {
        switch standing {
        case .starting: self.init(name: name, state: .starting)
        case .published(let addresses):
            self.init(name: name, state: .published, addresses: addresses.map(\.description))
        case .others(let addresses): self.init(name: name, state: .watching, addresses: addresses.map(\.description))
        case .taken(let strangers):
            let addresses = strangers.map(\.description)
            let label = hostName.prefix { $0 != "." }.lowercased()
            let isOwn = "\(label).local" == name.lowercased()
            let owner =
                isOwn
                ? "this machine itself is called \(label), so \(name) leads only to this machine"
                : "another device (\(PlainNumbers.list(addresses))) is already called \(name)"
            self.init(
                name: name, state: .taken, addresses: addresses,
                problem:
                    "\(owner). The site still works at the floating address, but not under this name. Set another name "
                    + "in [floating] mdns on every node, or rename \(isOwn ? "this machine" : "that device")")
        case .unavailable(let trouble): self.init(name: name, state: .unavailable, problem: Self.text(trouble))
        }
    }

    private static func text(_ trouble: NameTrouble) -> String {
        switch trouble {
        case .noBus(let error): "\(error)"
        case .absent: "avahi-daemon isn't running (apt install avahi-daemon)"
        case .busy: "avahi-daemon is still busy with this machine's own name"
        case .failed(let text): text
        }
    }
}
