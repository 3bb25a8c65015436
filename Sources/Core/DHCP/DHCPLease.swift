public import Wire

/// An address that a server has allocated for a limited time (RFC 2131 §2.2).
public struct DHCPLease: Hashable, Sendable {
    /// The leased address, as a big-endian number.
    public var address: UInt32
    /// The prefix length of the subnet; nil if the server sent no valid mask.
    public var prefix: UInt8?
    /// The first router that the server lists.
    public var router: UInt32?
    /// The server identifier (option 54).
    public var server: UInt32
    /// The source MAC address of the server's replies, to which unicast messages are sent.
    public var serverHardwareAddress: [UInt8]
    /// The lease time.
    public var duration: Duration
    /// T1: the time from `obtainedAt` until the client renews with its server.
    public var renewalTime: Duration
    /// T2: the time from `obtainedAt` until the client asks any server.
    public var rebindingTime: Duration
    /// When the request for this lease was sent (RFC 2131 §4.4.1).
    public var obtainedAt: Instant

    /// Creates a lease.
    public init(
        address: UInt32, prefix: UInt8?, router: UInt32?, server: UInt32, serverHardwareAddress: [UInt8],
        duration: Duration,
        renewalTime: Duration, rebindingTime: Duration, obtainedAt: Instant
    ) {
        self.address = address
        self.prefix = prefix
        self.router = router
        self.server = server
        self.serverHardwareAddress = serverHardwareAddress
        self.duration = duration
        self.renewalTime = renewalTime
        self.rebindingTime = rebindingTime
        self.obtainedAt = obtainedAt
    }

    /// When the lease expires. Unless it has been extended by then, the client must stop using the address.
    public var expiresAt: Instant { obtainedAt.advanced(by: duration) }
    /// When T1 expires.
    public var renewAt: Instant { obtainedAt.advanced(by: renewalTime) }
    /// When T2 expires.
    public var rebindAt: Instant { obtainedAt.advanced(by: rebindingTime) }
    /// Whether the lease time is infinite (RFC 2131 §3.3).
    public var isInfinite: Bool { duration >= Self.infiniteDuration }

    /// The lease time that means infinity: all 32 bits set.
    static let infiniteDuration = Duration.seconds(UInt32.max)
}

extension DHCPLease {
    /// Why an offer or an ACK is unusable.
    public enum OfferError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The message lacks a server identifier, a lease time or a valid host address.
        case incomplete
        /// The address is not a host address in any subnet of the link.
        case outsideSubnet(UInt32)
        /// The address is a node's own: the server does not distinguish clients by their identifiers.
        case usedByNode(UInt32)
        /// The server offered the address and then sent a NAK for it, and not for the first time.
        case withdrawn(UInt32)

        /// A human-readable explanation.
        public var description: String {
            switch self {
            case .incomplete:
                "the DHCP server's offer is incomplete: it has no usable address, no server or no lease time"
            case .outsideSubnet(let address):
                "the DHCP server offers \(IPAddress.v4(address)), which doesn't belong to this network"
            case .usedByNode(let address):
                "the DHCP server offers \(IPAddress.v4(address)), which is already a node's own address: it can't "
                    + "tell the cluster from that node"
            case .withdrawn(let address):
                "the DHCP server offers \(IPAddress.v4(address)), but then refuses to give it"
            }
        }
    }

    /// Validates an offer or an ACK and reads the lease from it.
    ///
    /// T1 and T2 come from the server if they are consistent, and otherwise are a half and seven eighths of the lease
    /// time (RFC 2131 §4.4.5).
    init(
        _ message: DHCPMessage, from sourceMAC: [UInt8], in constraints: DHCPClient.AddressConstraints, at now: Instant
    ) throws(OfferError) {
        let options = message.options
        guard let server = options.serverIdentifier, server != 0, let seconds = options.leaseSeconds, seconds > 0,
            Self.isValidHostAddress(message.yourAddress)
        else { throw .incomplete }
        let prefix = options.subnetMask.flatMap(Self.prefixLength)
        guard !constraints.nodeAddresses.contains(message.yourAddress) else { throw .usedByNode(message.yourAddress) }
        guard let network = constraints.networks.first(where: { $0.contains(message.yourAddress) }),
            !network.isReserved(message.yourAddress)
        else { throw .outsideSubnet(message.yourAddress) }
        let t1 = options.renewalSeconds ?? seconds / 2
        let t2 = options.rebindingSeconds ?? UInt32(UInt64(seconds) * 7 / 8)
        let isOrdered = t1 > 0 && t1 < t2 && t2 < seconds
        let leaseTime = Duration.seconds(seconds)
        self.init(
            address: message.yourAddress, prefix: prefix, router: options.router, server: server,
            serverHardwareAddress: sourceMAC, duration: leaseTime,
            renewalTime: isOrdered ? .seconds(t1) : leaseTime / 2,
            rebindingTime: isOrdered ? .seconds(t2) : leaseTime * 7 / 8, obtainedAt: now)
    }

    /// Whether the address is outside the 0.x, loopback, link-local, multicast and reserved ranges (RFC 6890).
    private static func isValidHostAddress(_ address: UInt32) -> Bool {
        let firstOctet = address >> 24
        return firstOctet > 0 && firstOctet != 127 && firstOctet < 224 && address >> 16 != 0xA9FE
    }

    /// The prefix length of a subnet mask; nil if its bits are not contiguous.
    private static func prefixLength(_ mask: UInt32) -> UInt8? {
        let length = (~mask).leadingZeroBitCount
        return mask << UInt32(length) == 0 ? UInt8(length) : nil
    }
}
