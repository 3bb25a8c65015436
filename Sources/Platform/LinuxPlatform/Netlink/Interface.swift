public import Wire

/// A snapshot of a network interface.
public struct Interface: Hashable, Sendable {
    /// An address assigned to an interface.
    public struct Address: Hashable, Sendable {
        /// The IP address.
        public let ip: IPAddress
        /// The subnet prefix length, in bits.
        public let prefix: Int
        /// The directed broadcast address (IPv4 only).
        public let broadcast: IPAddress?
        /// Whether the preferred lifetime has expired, so that IPv6 source selection avoids the address.
        public let isDeprecated: Bool
        /// Whether duplicate address detection is in progress or has failed (RFC 4862 §5.4), so the address cannot be a
        /// source.
        public let isTentative: Bool
        /// Whether the interface already has a primary address in the same subnet (IPv4).
        public let isSecondary: Bool
        /// Whether this is a privacy address, which is replaced every day or so (IPv6, RFC 8981).
        public let isTemporary: Bool
        /// The remaining valid lifetime in seconds; nil if the address is permanent.
        public let validSeconds: UInt32?

        /// Creates an address.
        public init(
            ip: IPAddress, prefix: Int, broadcast: IPAddress? = nil, isDeprecated: Bool = false,
            isTentative: Bool = false, isSecondary: Bool = false, isTemporary: Bool = false,
            validSeconds: UInt32? = nil
        ) {
            self.ip = ip
            self.prefix = prefix
            self.broadcast = broadcast
            self.isDeprecated = isDeprecated
            self.isTentative = isTentative
            self.isSecondary = isSecondary
            self.isTemporary = isTemporary
            self.validSeconds = validSeconds
        }

        /// Whether this is a /32 or /128 address without a subnet, as floating addresses are.
        public var isHostAddress: Bool { prefix >= (ip.isIPv4 ? 32 : 128) }
    }

    /// The kernel's interface index. The index of a removed interface is not reused soon.
    public let index: UInt32
    /// The name, such as `eth0`.
    public let name: String
    /// The MAC address; nil unless this is an Ethernet interface.
    public let mac: MACAddress?
    /// Whether the interface is administratively up (IFF_UP).
    public let isUp: Bool
    /// Whether the interface is up and has a carrier (IFF_RUNNING and IFF_LOWER_UP).
    public let isRunning: Bool
    /// Whether this is the loopback interface.
    public let isLoopback: Bool
    /// Whether the link supports IPv4 broadcast.
    public let canBroadcast: Bool
    /// Whether the link supports multicast.
    public let canMulticast: Bool
    /// The largest packet in bytes.
    public let mtu: UInt32
    /// The assigned addresses, in the kernel's order.
    public var addresses: [Address] = []
    /// The physical type of the link. Only `InterfaceList` determines it.
    public var medium = Medium.virtual

    /// Creates an interface description.
    public init(
        index: UInt32, name: String, mac: MACAddress?, isUp: Bool = true, isRunning: Bool = true,
        isLoopback: Bool = false, canBroadcast: Bool = true, canMulticast: Bool = true, mtu: UInt32 = 1500,
        addresses: [Address] = []
    ) {
        self.index = index
        self.name = name
        self.mac = mac
        self.isUp = isUp
        self.isRunning = isRunning
        self.isLoopback = isLoopback
        self.canBroadcast = canBroadcast
        self.canMulticast = canMulticast
        self.mtu = mtu
        self.addresses = addresses
    }

    /// Whether gossip can use the interface: it is up, is not loopback, and supports broadcast or multicast.
    public var supportsGossip: Bool { isUp && !isLoopback && (canBroadcast || canMulticast) }

    /// The address of one family that packets on this interface should be sent from.
    ///
    /// Skips `floating` and tentative addresses, and prefers subnet addresses to host addresses and primary to
    /// secondary. For IPv6, only link-local addresses qualify, because gossip uses them.
    public func sourceAddress(ipv4: Bool, except floating: Set<IPAddress> = []) -> Address? {
        let candidates = addresses.filter { address in
            address.ip.isIPv4 == ipv4 && !address.isTentative && !floating.contains(address.ip)
                && (ipv4 || address.ip.isLinkLocal)
        }
        return candidates.first { !$0.isHostAddress && !$0.isSecondary } ?? candidates.first { !$0.isHostAddress }
            ?? candidates.first
    }

    /// Whether `ip` is assigned here with a subnet. Such an address must not float, because a claim would make it
    /// expire.
    public func hasOwnAddress(_ ip: IPAddress) -> Bool { addresses.contains { $0.ip == ip && !$0.isHostAddress } }

    /// The longest prefix length among this interface's subnets that contain `ip`; nil if none does.
    public func prefixLength(containing ip: IPAddress) -> Int? {
        addresses.filter { !$0.isHostAddress && $0.ip.matches(ip, prefix: $0.prefix) }.map(\.prefix).max()
    }

    /// Whether an IPv4 address is the network or broadcast address of one of the interface's subnets (RFC 1122
    /// §3.2.1.3).
    ///
    /// A /31 subnet has neither (RFC 3021).
    public func isNetworkOrBroadcast(_ ip: IPAddress) -> Bool {
        guard case .v4(let number) = ip else { return false }
        return addresses.contains { address in
            guard address.ip.isIPv4, address.prefix < 31, address.ip.matches(ip, prefix: address.prefix) else {
                return false
            }
            let host = number & (UInt32.max >> UInt32(max(0, address.prefix)))
            return host == 0 || host == UInt32.max >> UInt32(max(0, address.prefix))
        }
    }
}
