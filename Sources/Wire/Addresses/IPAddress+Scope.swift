extension IPAddress {
    /// Whether the address is unspecified, loopback, link-local or a cloud metadata endpoint, which serves secrets.
    /// Used to prevent server-side request forgery (SSRF).
    public var isHostOrLinkLocal: Bool {
        Self.hostAndLinkLocalRanges.contains { unmapped.embeddedIPv4.matches($0, prefix: $1) }
    }

    private static let hostAndLinkLocalRanges: [(IPAddress, prefix: Int)] = [
        (.v4(0), 8), (.v4(0x7F00_0000), 8), (.v4(0xA9FE_0000), 16), (.v6(0, 0), 127),
        (.v6(0xFE80_0000_0000_0000, 0), 10), (.v6(0xFD00_0EC2_0000_0000, 0x254), 128),
    ]

    /// The IPv4 address embedded in a NAT64 (RFC 6052), 6to4 (RFC 3056) or IPv4-compatible address; otherwise `self`.
    private var embeddedIPv4: IPAddress {
        switch self {
        case .v6(0x0064_FF9B_0000_0000, let low) where low >> 32 == 0: .v4(UInt32(truncatingIfNeeded: low))
        case .v6(let high, _) where high >> 48 == 0x2002: .v4(UInt32(truncatingIfNeeded: high >> 16))
        case .v6(0, let low) where low >> 32 == 0 && low > 0xFFFF: .v4(UInt32(truncatingIfNeeded: low))
        default: self
        }
    }
}
