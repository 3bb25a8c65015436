internal import Alerting
internal import FeatureKit
internal import Settings
internal import Wire

extension MDNSReport {
    /// Creates the report for the mDNS name `name`. On a conflict, `hostName` is compared with `name` to tell whether
    /// this machine or another device uses the name.
    init(_ name: String, _ status: MDNSStatus, hostName: String = ConfigurationFile.hostName) {
        switch status {
        case .starting: self.init(name: name, state: .starting)
        case .published(let addresses):
            self.init(name: name, state: .published, addresses: addresses.map(\.description))
        case .watching(let addresses): self.init(name: name, state: .watching, addresses: addresses.map(\.description))
        case .conflict(let foreignAddresses):
            let addresses = foreignAddresses.map(\.description)
            let label = hostName.prefix { $0 != "." }.lowercased()
            let isOwnHostName = "\(label).local" == name.lowercased()
            let owner =
                isOwnHostName
                ? "this machine itself is called \(label), so \(name) leads only to this machine"
                : "another device (\(HumanFormat.list(addresses))) is already called \(name)"
            self.init(
                name: name, state: .taken, addresses: addresses,
                problem:
                    "\(owner). The site still works at the floating address, but not under this name. Set another name "
                    + "with `bramble config set floating.mdns NAME`, or rename \(isOwnHostName ? "this machine" : "that device")"
            )
        case .unavailable(let problem): self.init(name: name, state: .unavailable, problem: Self.message(problem))
        }
    }

    /// The condition for a name that another device has.
    var condition: Condition? {
        guard state == .taken, let problem else { return nil }
        return Condition(.nameTaken, name, message: problem.asSentence)
    }

    private static func message(_ problem: MDNSProblem) -> String {
        switch problem {
        case .noBus(let error): "\(error)"
        case .avahiNotRunning: "avahi-daemon isn't running (apt install avahi-daemon)"
        case .avahiBusy: "avahi-daemon is still busy with this machine's own name"
        case .failed(let text): text
        }
    }
}
