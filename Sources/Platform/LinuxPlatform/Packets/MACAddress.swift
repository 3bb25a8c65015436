internal import Wire

/// A 48-bit Ethernet address.
public struct MACAddress: Hashable, Sendable, CustomStringConvertible {
    /// The six bytes of the address.
    public let bytes: [UInt8]

    /// Creates an address from six bytes; nil for any other count.
    public init?(bytes: [UInt8]) {
        guard bytes.count == 6 else { return nil }
        self.bytes = bytes
    }

    private init(unchecked bytes: [UInt8]) { self.bytes = bytes }

    /// The address of a virtual router (RFC 9568 §7.3): 00-00-5E-00-01-VRID, for IPv6 00-00-5E-00-02-VRID.
    public static func virtualRouter(_ id: UInt8, isIPv4: Bool) -> MACAddress {
        MACAddress(unchecked: [0, 0, 0x5E, 0, isIPv4 ? 1 : 2, id])
    }

    /// The first four bytes of all virtual router addresses.
    static let virtualRouterPrefix: UInt32 = 0x0000_5E00
    /// The broadcast address.
    public static let broadcast = MACAddress(unchecked: [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF])
    /// The all-zero address, which ARP requests use as the unknown target.
    public static let zero = MACAddress(unchecked: [0, 0, 0, 0, 0, 0])
    /// All IPv6 nodes of the link (ff02::1; RFC 2464 §7).
    public static let allNodes = MACAddress(unchecked: [0x33, 0x33, 0, 0, 0, 1])

    /// Whether this is a VRRP virtual router address (RFC 9568 §7.3).
    public var isVirtualRouter: Bool {
        bytes.starts(with: [0x00, 0x00, 0x5E, 0x00, 0x01]) || bytes.starts(with: [0x00, 0x00, 0x5E, 0x00, 0x02])
    }

    /// Lower-case hexadecimal, separated by colons.
    public var description: String {
        bytes.map(\.hexadecimal).joined(separator: ":")
    }
}
