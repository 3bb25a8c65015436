/// A CIDR address range, such as `192.168.1.0/24` or `fd00::/8`.
public struct IPNetwork: Hashable, Sendable, CustomStringConvertible {
    /// The first address of the range.
    public let networkAddress: IPAddress
    /// The prefix length in bits: 0 to 32, or 0 to 128 for IPv6.
    public let prefix: Int

    /// Creates the network that contains `ip`. `prefix` is clamped to the valid range.
    public init(_ ip: IPAddress, prefix: Int) {
        self.prefix = min(max(0, prefix), ip.isIPv4 ? 32 : 128)
        switch ip {
        case .v4(let number): networkAddress = .v4(number & ~(UInt32.max >> UInt32(self.prefix)))
        case .v6(let high, let low):
            networkAddress = .v6(
                high & ~(UInt64.max >> UInt64(min(64, self.prefix))),
                low & ~(UInt64.max >> UInt64(max(64, self.prefix) - 64)))
        }
    }

    /// Parses CIDR notation, or a bare address as a single-address network; nil for anything else.
    public init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard let ip = parts.first.flatMap(IPAddress.init) else { return nil }
        let maxPrefix = ip.isIPv4 ? 32 : 128
        guard parts.count == 2 else {
            self.init(ip, prefix: maxPrefix)
            return
        }
        // Digits only: `Int.init` would also accept a sign.
        guard parts[1].utf8.allSatisfy({ (48...57).contains($0) }), let prefix = Int(parts[1]), prefix <= maxPrefix
        else {
            return nil
        }
        self.init(ip, prefix: prefix)
    }

    /// Whether `ip` is in the range. False if the address families differ.
    public func contains(_ ip: IPAddress) -> Bool { networkAddress.matches(ip, prefix: prefix) }

    /// Such as `192.168.1.0/24`.
    public var description: String { "\(networkAddress)/\(prefix)" }
}
