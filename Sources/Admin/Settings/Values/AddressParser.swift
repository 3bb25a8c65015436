package import Wire

/// Parses and validates settings whose values are IP addresses or networks.
package enum AddressParser {
    /// The source of a floating address: DHCP or a static value.
    enum FloatingAddressSource: Hashable {
        /// Leased from the LAN's DHCP server.
        case dhcp
        case fixed(IPAddress)
    }

    /// Parses a floating address: a unicast address that any node on the LAN can hold, or "auto".
    ///
    /// Link-local addresses are allowed only in standard mode, where the first address of an IPv6 virtual router is
    /// link-local (RFC 9568 §5.2.9).
    static func floating(_ node: TOMLNode, _ mode: Configuration.Floating.Mode) throws(SettingProblem)
        -> FloatingAddressSource
    {
        if case .string("auto") = node { return .dhcp }
        return .fixed(try staticAddress(node, allowsLinkLocal: mode == .standard))
    }

    private static func staticAddress(_ node: TOMLNode, allowsLinkLocal: Bool) throws(SettingProblem) -> IPAddress {
        let ip = try address(node, example: "\"192.168.1.250\"")
        if let purpose = specialPurpose(of: ip) {
            throw SettingProblem("must be a free address on your network; this is \(purpose)")
        }
        if ip.isLinkLocal, !allowsLinkLocal {
            throw SettingProblem(
                "must be an address that every device on your network can open; a link-local one (fe80::) won't work",
                advice: "Use one with your network's own prefix, or one from fd00::/8.")
        }
        return ip
    }

    /// Parses a static peer's address, with an optional port.
    static func peer(_ node: TOMLNode, defaultPort: UInt16) throws(SettingProblem) -> SocketAddress {
        let requirement = "must be an address, such as \"192.168.1.20\" or \"192.168.1.20:7373\""
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        guard let peer = SocketAddress(text, defaultPort: defaultPort) else {
            throw SettingProblem(requirement, advice: advice(for: text))
        }
        guard peer.port != 0 else { throw SettingProblem("must have a port from 1 to 65535") }
        if let purpose = specialPurpose(of: peer.ip) {
            throw SettingProblem("must be the address of one node; this is \(purpose)")
        }
        if peer.ip.isLinkLocal {
            throw SettingProblem(
                "must be an address that works on every interface; a link-local one (fe80::) only works on one",
                advice: "Nodes on the same network find each other without it.")
        }
        return peer
    }

    /// Parses the address or network of a trusted proxy.
    static func proxy(_ node: TOMLNode) throws(SettingProblem) -> IPNetwork {
        let requirement =
            "must be the address of a proxy, such as \"192.168.1.5\", or a network of them, such as \"10.0.0.0/8\""
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        guard let network = IPNetwork(text), network.networkAddress.unmapped == network.networkAddress else {
            throw SettingProblem(requirement)
        }
        return network
    }

    /// Parses an address to listen on.
    static func listenAddress(_ node: TOMLNode) throws(SettingProblem) -> IPAddress {
        let ip = try address(node, example: "\"192.168.1.20\" or \"::1\"")
        if case .v4(let number) = ip, number >= 0xE000_0000 {
            throw SettingProblem("must be an address that a node can have; this is \(specialPurpose(of: ip) ?? "none")")
        }
        if case .v6(let high, _) = ip, high >> 56 == 0xFF {
            throw SettingProblem("must be an address that a node can have; this is a multicast address")
        }
        return ip
    }

    /// Parses an address at which visitors reach the home. It may be private, for names that only a LAN or VPN uses.
    package static func publicAddress(_ node: TOMLNode) throws(SettingProblem) -> IPAddress {
        let ip = try address(node, example: "\"203.0.113.7\"")
        if let purpose = specialPurpose(of: ip) ?? (ip.isHostOrLinkLocal ? "a link-local address" : nil) {
            throw SettingProblem("must be the address that visitors use; this is \(purpose)")
        }
        return ip
    }

    private static func address(_ node: TOMLNode, example: String) throws(SettingProblem) -> IPAddress {
        let requirement = "must be an IPv4 or IPv6 address, such as \(example)"
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        if let ip = IPAddress(text) { return ip }
        throw SettingProblem(requirement, advice: advice(for: text))
    }

    /// Suggests a fix for common mistakes: a prefix length, a port or a host name.
    private static func advice(for text: String) -> String? {
        if let slash = text.firstIndex(of: "/"), IPAddress(String(text[..<slash])) != nil {
            return "Leave out \(text[slash...]): bramble gets the network from the interface."
        }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        if parts.count == 2, IPAddress(String(parts[0])) != nil {
            return UInt16(parts[1]) == nil ? "A port is a number from 1 to 65535." : "Leave out the port."
        }
        let hasLetters = text.contains { $0.isLetter } && !text.contains(":")
        return hasLetters ? "Use the address: names aren't looked up." : nil
    }

    /// Describes a special-purpose address (any, broadcast, loopback, multicast, reserved); nil for an ordinary one.
    private static func specialPurpose(of ip: IPAddress) -> String? {
        switch ip {
        case .v4(0), .v6(0, 0): "the address that means \"any\""
        case .v4(.max): "the broadcast address"
        case .v4(let number) where number >> 24 == 127: "a loopback address"
        case .v4(let number) where number >> 24 == 0: "an address of the reserved network 0.0.0.0/8"
        case .v4(let number) where number >> 28 == 0xE: "a multicast address"
        case .v4(let number) where number >> 28 == 0xF: "a reserved address"
        case .v6(0, 1): "the loopback address"
        case .v6(let high, _) where high >> 56 == 0xFF: "a multicast address"
        case .v6(0, let low) where low >> 32 == 0xFFFF: "an IPv4 address in IPv6 form; write it as IPv4"
        default: nil
        }
    }
}
