internal import Settings

/// The ports that the router forwards because `internet.forward_ports` is on.
public struct ForwardingStatus: Codable, Hashable, Sendable {
    /// The ports at the public address.
    public var ports: [UInt16]
    /// The floating address that they lead to.
    public var address: String
    /// `UPnP` or `NAT-PMP`.
    public var protocolName: String

    enum CodingKeys: String, CodingKey {
        case ports, address
        case protocolName = "protocol"
    }

    /// Creates a status.
    public init(ports: [UInt16], address: String, protocolName: String) {
        (self.ports, self.address, self.protocolName) = (ports, address, protocolName)
    }

    /// Such as `forwards ports 80 and 443 to 192.168.1.250 (UPnP)`.
    public var text: String {
        let list = HumanFormat.list(ports.map { "\($0)" })
        return "forwards \(ports.count == 1 ? "port" : "ports") \(list) to \(address) (\(protocolName))"
    }
}
