extension IPAddress {
    /// Whether the address is unspecified, loopback, link-local or a cloud metadata endpoint, which serves secrets.
    /// Used to prevent server-side request forgery (SSRF).
    public var isHostOrLinkLocal: Bool {
        Self.hostAndLinkLocalRanges.contains { unmapped.embeddedIPv4.matches($0, prefix: $1) }
    }

    /// Whether a host on the Internet can have this unicast address. The ranges for documentation count as public.
    public var isPublic: Bool {
        guard isIPv4 else {
            // 2000::/3, without Teredo, and without 6to4 addresses that lead to a private network.
            return matches(.v6(0x2000 << 48, 0), prefix: 3) && !matches(.v6(0x2001 << 48, 0), prefix: 32)
                && (embeddedIPv4 == self || embeddedIPv4.isPublic)
        }
        return !isHostOrLinkLocal && !isCarrierGradeNAT && !Self.nonPublicRanges.contains { matches($0, prefix: $1) }
    }

    /// Whether the address is in 100.64.0.0/10, which providers use behind their own NAT (RFC 6598).
    public var isCarrierGradeNAT: Bool { matches(.v4(0x6440_0000), prefix: 10) }

    /// The private ranges of RFC 1918, 192.0.0.0/24 (which has DS-Lite's addresses), and multicast and above.
    private static let nonPublicRanges: [(IPAddress, prefix: Int)] = [
        (.v4(0x0A00_0000), 8), (.v4(0xAC10_0000), 12), (.v4(0xC0A8_0000), 16), (.v4(0xC000_0000), 24),
        (.v4(0xE000_0000), 3),
    ]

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
