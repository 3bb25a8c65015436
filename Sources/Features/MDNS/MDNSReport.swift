internal import Alerting
internal import FeatureKit
internal import Settings
internal import Wire

/// The state of the cluster's mDNS name, as one node sees it.
struct MDNSReport: Codable, Hashable, Sendable {
    /// The publishing state of the name.
    enum State: String, CaseIterable, Codable, Sendable {
        /// The node is checking whether another device has the name.
        case starting
        /// The node publishes the name.
        case published
        /// The node holds no floating address and leaves publishing to the holder.
        case watching
        /// A device outside the cluster has the name.
        case taken
        /// The node can't publish the name.
        case unavailable
    }

    /// The name, such as `bramble.local`.
    var name: String
    /// The publishing state.
    var state: State
    /// The known addresses that the name resolves to; the other device's if the name is taken.
    var addresses: [String] = []
    /// The problem, its impact and how to fix it; nil if there is none.
    var problem: String?

    /// A one-line summary for display.
    var text: String {
        let list = HumanFormat.list(addresses)
        switch state {
        case .starting: return "\(name): checking whether another device has this name"
        case .published: return "\(name) leads to \(list), published by this node"
        case .watching:
            return addresses.isEmpty
                ? "\(name): no node publishes it right now" : "\(name) leads to \(list), published by the leader"
        case .taken: return "\(name) is the name of another device (\(list))"
        case .unavailable: return "this node can't publish \(name): \(problem ?? "no reason given")"
        }
    }
}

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
