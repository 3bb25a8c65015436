internal import ControlAPI
internal import LinuxPlatform
internal import Settings
internal import Wire

/// Checks that the network matches the configuration.
enum NetworkChecks {
    /// Checks the interfaces that gossip would use.
    static func checkGossipInterfaces(_ names: [String], in interfaces: [Interface]) -> [Finding] {
        guard !names.isEmpty else {
            let usable = interfaces.filter(\.supportsGossip).map(\.name)
            if !usable.isEmpty { return [.good("interfaces", usable.joined(separator: ", "))] }
            return [
                .problem(
                    "interfaces", "none is up", unaffected: "the node finds the others as soon as one is up",
                    advice: "Plug in the network cable, or join a Wi-Fi network.")
            ]
        }
        return names.map { checkGossipInterface($0, in: interfaces) }
    }

    private static func checkGossipInterface(_ name: String, in interfaces: [Interface]) -> Finding {
        let subject = "interface \(name)"
        guard let interface = interfaces.first(where: { $0.name == name }) else {
            return missingInterfaceFinding(
                name, subject, in: interfaces, unaffected: "the other interfaces in [cluster] interfaces",
                setting: "[cluster] interfaces")
        }
        guard interface.supportsGossip else {
            let reason = interface.isUp ? "it can't broadcast or multicast" : "it is down"
            return .problem(
                subject, reason, unaffected: "the other interfaces in [cluster] interfaces",
                advice: interface.isUp ? "Set another one." : "Bring it up: ip link set \(name) up.")
        }
        guard interface.isRunning else {
            return .warning(
                subject, "it has no link", unaffected: "the node joins as soon as it has one",
                advice: "Plug in its network cable.")
        }
        return .good(subject, "up")
    }

    /// The finding for a configured interface that doesn't exist.
    private static func missingInterfaceFinding(
        _ name: String, _ subject: String, in interfaces: [Interface], unaffected: String, setting: String
    ) -> Finding {
        .problem(
            subject, "there is no interface named \(name); \(InterfaceSelector.describeAvailable(interfaces))",
            unaffected: unaffected, advice: "Correct the name in \(setting). `ip -brief link` lists the interfaces.")
    }

    /// Checks that the tracked interfaces exist and have a link.
    static func checkTrackedInterfaces(_ floating: Configuration.Floating, in interfaces: [Interface]) -> [Finding] {
        let effect =
            floating.trackWeight == 0
            ? "the node serves the site, but can't become leader"
            : "the node can become leader, but its priority is \(floating.trackWeight) lower"
        return floating.trackInterfaces.map { name in
            let subject = "tracked interface \(name)"
            guard let interface = interfaces.first(where: { $0.name == name }) else {
                return missingInterfaceFinding(
                    name, subject, in: interfaces, unaffected: effect, setting: "[floating] track_interfaces")
            }
            guard interface.isRunning else {
                return .warning(subject, "it has no link", unaffected: effect, advice: "Plug in its network cable.")
            }
            return .good(subject, "has a link")
        }
    }

    /// Checks a floating address on an explicitly configured interface, where it need not be in any subnet.
    private static func checkAddressOnInterface(
        _ address: IPAddress, _ subject: String, _ interfaceName: String, in interfaces: [Interface]
    ) -> Finding {
        guard let target = interfaces.first(where: { $0.name == interfaceName }) else {
            return missingInterfaceFinding(
                interfaceName, subject, in: interfaces, unaffected: "the cluster and the site on this node",
                setting: "[floating] interface")
        }
        if let owner = interfaces.first(where: { $0.hasOwnAddress(address) }) {
            return ownAddressProblem(subject, owner)
        }
        if target.isNetworkOrBroadcast(address) { return reservedAddressProblem(subject, target) }
        guard let prefix = target.prefixLength(containing: address) else {
            return .warning(
                subject, "it goes on \(interfaceName), but isn't in any network there",
                unaffected: "devices that have a route to it can reach it",
                advice: "If you didn't mean this, correct [floating] interface or the address.")
        }
        return .good(subject, "on \(interfaceName), in its network (/\(prefix))")
    }

    /// The finding for a floating address that is already this machine's static address.
    private static func ownAddressProblem(_ subject: String, _ interface: Interface) -> Finding {
        .problem(
            subject, "it's this machine's own permanent address on \(interface.name)",
            unaffected: "the cluster and the site on this node",
            advice: unusedAddressAdvice)
    }

    private static let unusedAddressAdvice =
        "Choose an address that no other device has, outside the router's DHCP range."

    /// The finding for a floating address that is its subnet's network or broadcast address.
    private static func reservedAddressProblem(_ subject: String, _ interface: Interface) -> Finding {
        .problem(
            subject, "it's the network address or the broadcast address on \(interface.name)",
            unaffected: "the cluster, and the site at each node's own address",
            advice: "Choose an address that a device can have.")
    }

    /// Checks that a floating address is in an interface's subnet and doesn't belong to this machine, a gateway or a
    /// peer.
    ///
    /// If `peersAreCached`, the addresses in `peerNames` come from disk and may be stale, so a conflict is only a
    /// warning.
    static func checkFloatingAddress(
        _ address: IPAddress, on interfaceName: String? = nil, in interfaces: [Interface], gateways: [IPAddress] = [],
        peerNames: [IPAddress: String] = [:], peersAreCached: Bool = false
    ) -> Finding {
        let subject = "floating address \(address)"
        if gateways.contains(address) {
            return .problem(
                subject, "it's the router's address", unaffected: "the cluster and the site on this node",
                advice: unusedAddressAdvice)
        }
        if let peer = peerNames[address], peersAreCached {
            return .warning(
                subject, "another node, \(TerminalText.escape(peer)), had this address when it was last seen",
                unaffected: "everything, if that node has another address now",
                advice: "To be sure, start bramble and run this check again.")
        }
        if let peer = peerNames[address] {
            return .problem(
                subject, "it's the address of \(TerminalText.escape(peer)), another node of this cluster",
                unaffected: "the cluster, and the site at each node's own address",
                advice: unusedAddressAdvice)
        }
        if let interfaceName { return checkAddressOnInterface(address, subject, interfaceName, in: interfaces) }
        let match = interfaces.first { !$0.isLoopback && $0.prefixLength(containing: address) != nil }
        guard let match, let prefix = match.prefixLength(containing: address) else {
            let networks = interfaces.filter { !$0.isLoopback }.flatMap { interface in
                interface.addresses.filter { $0.ip.isIPv4 == address.isIPv4 && !$0.ip.isLinkLocal && !$0.isHostAddress }
                    .map { "\($0.ip)/\($0.prefix) on \(interface.name)" }
            }
            return .problem(
                subject, "it isn't in the network of any interface",
                unaffected: "the cluster, and the site at each node's own address",
                advice: networks.isEmpty
                    ? "This machine has no \(address.isIPv4 ? "IPv4" : "IPv6") network yet. Check its network cable "
                        + "and DHCP."
                    : "Choose a free address in one of this machine's networks: \(networks.joined(separator: ", ")). "
                        + "Or get one from your router: `sudo bramble config set floating.addresses auto`.")
        }
        let isPermanent = match.addresses.contains { $0.ip == address && $0.validSeconds == nil }
        if isPermanent { return ownAddressProblem(subject, match) }
        if match.isNetworkOrBroadcast(address) { return reservedAddressProblem(subject, match) }
        return .good(subject, "in the network of \(match.name) (/\(prefix))")
    }
}
