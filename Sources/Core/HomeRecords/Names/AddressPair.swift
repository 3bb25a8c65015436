public import Wire

/// The public addresses of a home: at most one of each IP version.
public struct AddressPair: Hashable, Sendable, CustomStringConvertible {
    /// The address for the A record.
    public private(set) var ipv4: IPAddress?
    /// The address for the AAAA record.
    public private(set) var ipv6: IPAddress?

    /// Takes the first address of each version.
    public init(_ addresses: [IPAddress] = []) {
        (ipv4, ipv6) = (addresses.first { $0.isIPv4 }, addresses.first { !$0.isIPv4 })
    }

    /// The addresses, IPv4 first.
    public var all: [IPAddress] { [ipv4, ipv6].compactMap { $0 } }

    /// The address that decides whether the home works; nil if there is none.
    public var probed: IPAddress? { ipv4 ?? ipv6 }

    /// Such as `192.0.2.7 and 2001:db8::7`.
    public var description: String { all.map(\.description).joined(separator: " and ") }

    /// Whether the pair has an address of the same version as `address`.
    package func hasVersion(of address: IPAddress) -> Bool { (address.isIPv4 ? ipv4 : ipv6) != nil }
}
