internal import Settings

/// The ports that the router forwards because `internet.forward_ports` is on.
struct ForwardingStatus: Codable, Hashable, Sendable {
    /// The ports at the public address.
    var ports: [UInt16]
    /// The floating address that they lead to.
    var address: String
    /// `UPnP` or `NAT-PMP`.
    var protocolName: String

    enum CodingKeys: String, CodingKey {
        case ports, address
        case protocolName = "protocol"
    }

    /// Such as `forwards ports 80 and 443 to 192.168.1.250 (UPnP)`.
    var text: String {
        let list = HumanFormat.list(ports.map { "\($0)" })
        return "forwards \(ports.count == 1 ? "port" : "ports") \(list) to \(address) (\(protocolName))"
    }
}
