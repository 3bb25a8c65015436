public import LinuxPlatform
public import NodeCore
public import Wire

/// Applies the configuration's interface settings to the network interfaces that exist.
public struct InterfaceSelector: Sendable {
    private let floating: Configuration.Floating
    private let cluster: Configuration.Cluster

    /// Creates a selector for `configuration`.
    public init(_ configuration: Configuration) {
        floating = configuration.floating
        cluster = configuration.cluster
    }

    /// Returns the interface for a floating address; nil if there is none.
    ///
    /// This is the configured interface regardless of its subnets, or else the one whose subnet contains the address. A
    /// link-local address matches every interface, so it follows its virtual router's other addresses.
    public func interface(for ip: IPAddress, in interfaces: [Interface]) -> Interface? {
        guard let name = floating.interface else {
            let routable = ip.isLinkLocal ? floating.addresses.first { !$0.isIPv4 && !$0.isLinkLocal } : nil
            return InterfaceList.interface(for: routable ?? ip, in: interfaces)
        }
        return interfaces.first { $0.name == name && !$0.isLoopback }
    }

    /// Returns whether all interfaces for these floating addresses are wireless. If they have none, as before the first
    /// lease, the interface for DHCP counts.
    public func isOnWiFi(for addresses: [IPAddress], in interfaces: [Interface]) -> Bool {
        let used = addresses.compactMap { interface(for: $0, in: interfaces) }
        guard used.isEmpty else { return used.allSatisfy { $0.medium == .wireless } }
        return DHCPInterfaceSelector.choose(named: floating.interface, among: interfaces)?.medium == .wireless
    }

    /// Returns the interfaces to gossip on. In unicast-only mode they need no broadcast or multicast support.
    public func gossipInterfaces(_ interfaces: [Interface]) -> [Interface] {
        interfaces.filter {
            ($0.supportsGossip || (cluster.unicastOnly && $0.isUp && !$0.isLoopback))
                && (cluster.interfaces.isEmpty || cluster.interfaces.contains($0.name))
        }
    }

    /// Returns the faults that make the whole node unhealthy: no gossip interface has a link, or none of the configured
    /// ones exists.
    public func nodeFaults(_ interfaces: [Interface]) -> [Health.Reason] {
        if gossipInterfaces(interfaces).contains(where: \.isRunning) { return [] }
        let missing = Self.missingInterfaceMessages(cluster.interfaces, "[cluster] interfaces", in: interfaces)
        if !missing.isEmpty, missing.count == cluster.interfaces.count { return missing.map { .noSuchInterface($0) } }
        return [.linkDown("no network: no interface has a link (is the network cable plugged in?)")]
    }

    /// Returns the fault that keeps this node from holding any floating address: the configured interface is missing,
    /// or a required tracked interface is missing or has no link.
    public func floatingAddressFault(_ interfaces: [Interface]) -> Health.Reason? {
        let configured = floating.interface.map { [$0] } ?? []
        if let text = Self.missingInterfaceMessages(configured, "[floating] interface", in: interfaces).first {
            return .noSuchInterface(text)
        }
        guard floating.trackWeight == 0 else { return nil }
        let tracked = floating.trackInterfaces
        if let text = Self.missingInterfaceMessages(tracked, Self.trackInterfacesSetting, in: interfaces).first {
            return .noSuchInterface(text)
        }
        return downTrackedInterfaces(interfaces).first.map { .linkDown("the tracked interface \($0) has no link") }
    }

    /// Returns the priority reduction for tracked interfaces that are missing or have no link.
    public func priorityPenalty(_ interfaces: [Interface]) -> UInt8 {
        UInt8(clamping: Int(floating.trackWeight) * downTrackedInterfaces(interfaces).count)
    }

    /// Returns warnings, in full sentences, about interface problems that don't stop the node from working.
    public func warnings(_ interfaces: [Interface]) -> [String] {
        var texts = Self.missingInterfaceMessages(cluster.interfaces, "[cluster] interfaces", in: interfaces)
        if texts.count == cluster.interfaces.count { texts = [] }
        guard floating.trackWeight > 0 else { return texts.map { $0 + "." } }
        let missing = Self.missingInterfaceMessages(
            floating.trackInterfaces, Self.trackInterfacesSetting, in: interfaces)
        let penalty = priorityPenalty(interfaces)
        let downInterfaces = downTrackedInterfaces(interfaces)
        if penalty > 0 {
            let verb = downInterfaces.count == 1 ? "has" : "have"
            texts.append(
                "\(HumanFormat.list(downInterfaces)) \(verb) no link, so this node's priority is \(penalty) lower")
        }
        return (texts + missing).map { $0 + "." }
    }

    private static let trackInterfacesSetting = "[floating] track_interfaces"

    /// Returns the tracked interfaces that are missing or have no link.
    private func downTrackedInterfaces(_ interfaces: [Interface]) -> [String] {
        floating.trackInterfaces.filter { name in !interfaces.contains { $0.name == name && $0.isRunning } }
    }

    /// Returns a message for each name in `names` that matches no interface.
    static func missingInterfaceMessages(_ names: [String], _ setting: String, in interfaces: [Interface]) -> [String] {
        names.filter { name in !interfaces.contains { $0.name == name } }.map {
            "there is no interface named \($0) (\(setting)); \(describeAvailable(interfaces))"
        }
    }

    /// Lists the existing interfaces for use in a message.
    public static func describeAvailable(_ interfaces: [Interface]) -> String {
        let names = interfaces.filter { !$0.isLoopback }.map(\.name)
        return "this machine has " + (names.isEmpty ? "only loopback" : HumanFormat.list(names))
    }
}
