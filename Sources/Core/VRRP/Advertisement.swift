public import Wire

/// The Active node's heartbeat, and VRRP's only message (RFC 9568 §5.2).
///
/// ```
///  0                   1                   2                   3
///  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
/// +-------+-------+---------------+---------------+---------------+
/// |Version| Type  | Virtual Rtr ID|   Priority    |IPvX Addr Count|
/// +-------+-------+---------------+---------------+---------------+
/// |Reserve| Max Advertise Interval|          Checksum             |
/// +-------+-----------------------+-------------------------------+
/// |                       IPvX Address(es)                        |
/// +---------------------------------------------------------------+
/// ```
public struct Advertisement: Hashable, Sendable {
    /// The IP protocol number of VRRP.
    public static let protocolNumber: UInt8 = 112
    /// The TTL or hop limit of every VRRP packet. A router would decrement it, so 255 proves that the sender is on this
    /// link.
    public static let hopLimit: UInt8 = 255
    /// The IPv4 multicast group for advertisements: 224.0.0.18.
    public static let multicastIPv4 = IPAddress.v4(0xE000_0012)
    /// The IPv6 multicast group for advertisements: ff02::12.
    public static let multicastIPv6 = IPAddress.v6(0xFF02_0000_0000_0000, 0x12)
    /// The intervals that the 12-bit field can hold, in centiseconds.
    public static let intervalRange: ClosedRange<UInt16> = 1...4095
    /// The priority with which an Active node announces that it is stepping down.
    public static let resignationPriority: UInt8 = 0
    /// The priority with which an Active node asks, after a stall, whether another node is Active: the lowest valid
    /// one.
    static let queryPriority: UInt8 = 1

    static let version: UInt8 = 3
    static let type: UInt8 = 1
    static let headerLength = 8

    /// The virtual router identifier (VRID): 1...255.
    public let virtualRouterID: UInt8
    /// The sender's priority: 1...254, 255 for the address owner, or 0 when it resigns.
    public let priority: UInt8
    /// The time between two advertisements in centiseconds, 1...4095.
    public let interval: UInt16
    /// The virtual router's addresses: 1 to 255 of one family.
    public let addresses: [IPAddress]

    /// Creates an advertisement.
    ///
    /// The interval is clamped to 1...4095. Only the first 255 addresses of the first address's family are kept.
    public init(virtualRouterID: UInt8, priority: UInt8, interval: UInt16, addresses: [IPAddress]) {
        self.virtualRouterID = virtualRouterID
        self.priority = priority
        self.interval = min(max(interval, Self.intervalRange.lowerBound), Self.intervalRange.upperBound)
        self.addresses = Array(addresses.filter { $0.isIPv4 == addresses.first?.isIPv4 }.prefix(255))
    }

    /// Encodes the message, without an IP header.
    public func encoded(checksum mode: ChecksumMode) -> [UInt8] {
        let withoutChecksum = encoded(checksum: 0)
        guard case .packet(let source, let destination, let coverage) = mode else { return withoutChecksum }
        let includesPseudoHeader = coverage == .pseudoHeader || !source.isIPv4
        let pseudoHeader =
            includesPseudoHeader
            ? Checksum.pseudoHeader(source: source, destination: destination, length: withoutChecksum.count) : []
        return encoded(checksum: Checksum.compute(withoutChecksum, pseudoHeader: pseudoHeader))
    }

    private func encoded(checksum: UInt16) -> [UInt8] {
        var writer = ByteWriter(capacity: Self.headerLength + 16 * addresses.count)
        writer.writeInteger(Self.version << 4 | Self.type)
        writer.writeInteger(virtualRouterID)
        writer.writeInteger(priority)
        writer.writeInteger(UInt8(addresses.count))
        writer.writeInteger(interval)
        writer.writeInteger(checksum)
        for address in addresses { writer.writeBytes(address.bytes) }
        return writer.bytes
    }
}
