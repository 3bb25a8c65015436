internal import Glibc

/// An IPv4 or IPv6 address.
public enum IPAddress: Hashable, Sendable, CustomStringConvertible {
    /// An IPv4 address: its four bytes as a big-endian number.
    case v4(UInt32)
    /// An IPv6 address: its sixteen bytes as two big-endian numbers.
    case v6(UInt64, UInt64)

    /// Parses a dotted quad or an IPv6 address (RFC 4291 §2.2); nil for anything else.
    public init?(_ text: String) {
        guard !text.utf8.contains(0) else { return nil }  // a C string would end there
        var ipv4 = in_addr()
        if inet_pton(AF_INET, text, &ipv4) == 1 {
            self = .v4(UInt32(bigEndian: ipv4.s_addr))
            return
        }
        var ipv6 = in6_addr()
        guard inet_pton(AF_INET6, text, &ipv6) == 1 else { return nil }
        self.init(bytes: withUnsafeBytes(of: ipv6) { Array($0) })
    }

    /// Reads 4 or 16 bytes in network order; nil for any other count.
    public init?(bytes: [UInt8]) {
        func bigEndianInteger<Integer: FixedWidthInteger & UnsignedInteger>(_ slice: ArraySlice<UInt8>) -> Integer {
            slice.reduce(0) { $0 << 8 | Integer($1) }
        }
        switch bytes.count {
        case 4: self = .v4(bigEndianInteger(bytes[...]))
        case 16: self = .v6(bigEndianInteger(bytes[..<8]), bigEndianInteger(bytes[8...]))
        default: return nil
        }
    }

    /// The 4 or 16 bytes in network order.
    public var bytes: [UInt8] {
        switch self {
        case .v4(let address): withUnsafeBytes(of: address.bigEndian) { Array($0) }
        case .v6(let high, let low):
            withUnsafeBytes(of: high.bigEndian) { Array($0) } + withUnsafeBytes(of: low.bigEndian) { Array($0) }
        }
    }

    /// The IPv4-mapped IPv6 form of an IPv4 address; connections to it use IPv4. An IPv6 address is returned unchanged.
    public var mapped: IPAddress {
        if case .v4(let address) = self { .v6(0, 0xFFFF_0000_0000 | UInt64(address)) } else { self }
    }

    /// Whether this is an IPv4 address.
    public var isIPv4: Bool { if case .v4 = self { true } else { false } }

    /// Whether this is an IPv6 link-local address (fe80::/10), which is meaningful only together with an interface.
    public var isLinkLocal: Bool { if case .v6(let high, _) = self { high >> 54 == 0x3FA } else { false } }

    /// The IPv4 address inside an IPv4-mapped one (::ffff:192.0.2.7, RFC 4291 §2.5.5.2), as dual-stack sockets report
    /// it. Any other address is returned unchanged.
    public var unmapped: IPAddress {
        if case .v6(0, let low) = self, low >> 32 == 0xFFFF { .v4(UInt32(truncatingIfNeeded: low)) } else { self }
    }

    /// Whether the first `prefix` bits equal those of `other`. False if the address families differ.
    public func matches(_ other: IPAddress, prefix: Int) -> Bool {
        switch (self, other) {
        case (.v4(let left), .v4(let right)):
            return prefix <= 0 || (left ^ right) >> UInt32(max(0, 32 - prefix)) == 0
        case (.v6(let high, let low), .v6(let otherHigh, let otherLow)):
            if prefix <= 64 { return prefix <= 0 || (high ^ otherHigh) >> UInt64(64 - prefix) == 0 }
            return high == otherHigh && (low ^ otherLow) >> UInt64(max(0, 128 - prefix)) == 0
        default: return false
        }
    }

    /// Dotted quad, or the canonical form of RFC 5952.
    public var description: String {
        let raw = bytes
        var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        guard inet_ntop(isIPv4 ? AF_INET : AF_INET6, raw, &text, socklen_t(text.count)) != nil else { return "?" }
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

/// An IP address and a port.
public struct SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// The IP address.
    public var ip: IPAddress
    /// The UDP or TCP port.
    public var port: UInt16
    /// The index of the interface that a link-local address belongs to; 0 for any other.
    public var interface: UInt32

    /// Creates a socket address. `interface` is kept only for a link-local address.
    public init(ip: IPAddress, port: UInt16, interface: UInt32 = 0) {
        self.ip = ip
        self.port = port
        self.interface = ip.isLinkLocal ? interface : 0
    }

    /// Parses `192.0.2.7:7373`, `[2001:db8::7]:7373`, or a bare IP address, which gets `defaultPort`.
    public init?(_ text: String, defaultPort: UInt16) {
        if let ip = IPAddress(text) {
            self.init(ip: ip, port: defaultPort)
            return
        }
        guard let colon = text.lastIndex(of: ":"), let port = Self.parsePort(text[text.index(after: colon)...]) else {
            return nil
        }
        var host = text[..<colon]
        let bracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if bracketed { host = host.dropFirst().dropLast() }
        guard let ip = IPAddress(String(host)), ip.isIPv4 != bracketed else { return nil }
        self.init(ip: ip, port: port)
    }

    /// Accepts digits only: `UInt16.init` would also accept a sign.
    private static func parsePort(_ text: Substring) -> UInt16? {
        text.utf8.allSatisfy { (48...57).contains($0) } ? UInt16(text) : nil
    }

    /// Such as `192.0.2.7:7373` or `[2001:db8::7]:7373`.
    public var description: String { ip.isIPv4 ? "\(ip):\(port)" : "[\(ip)]:\(port)" }
}
