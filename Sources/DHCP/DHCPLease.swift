public import Wire

/// An address that a server has given for a time (RFC 2131 §2.2).
public struct DHCPLease: Hashable, Sendable {
    /// The address, a big-endian number.
    public var address: UInt32
    /// How many of its first bits name the network; nil if the server did not say.
    public var prefix: UInt8?
    /// The first router that the server names.
    public var router: UInt32?
    /// The server that gave it (option 54).
    public var server: UInt32
    /// The Ethernet address that the server's answers come from: where a message to it goes.
    public var serverHardwareAddress: [UInt8]
    /// How long it is given for.
    public var duration: Duration
    /// T1: when it is to be renewed, from when it was obtained.
    public var renewalTime: Duration
    /// T2: when any server is to be asked, from when it was obtained.
    public var rebindingTime: Duration
    /// When the request was sent that it answers (RFC 2131 §4.4.1).
    public var obtainedAt: Instant

    /// A lease with all that is known of it.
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

    /// When it ends. Who has no other word by then must let the address go.
    public var expiresAt: Instant { obtainedAt.advanced(by: duration) }
    /// When T1 comes.
    public var renewAt: Instant { obtainedAt.advanced(by: renewalTime) }
    /// When T2 comes.
    public var rebindAt: Instant { obtainedAt.advanced(by: rebindingTime) }
    /// Whether it is given for ever (RFC 2131 §3.3).
    public var isInfinite: Bool { duration >= Self.infiniteDuration }

    /// The time that stands for ever: all 32 bits set.
    static let infiniteDuration = Duration.seconds(UInt32.max)
}

extension DHCPLease {
    /// Why an offer or an acknowledgement is not taken.
    public enum OfferError: Error, Hashable, Sendable, CustomStringConvertible {
        /// It names no server, no time or no address that a machine can have.
        case incomplete
        /// The address lies in no network of the link.
        case outsideSubnet(UInt32)
        /// The address is a node's own: the server does not tell clients apart by their identifiers.
        case usedByNode(UInt32)
        /// The server refuses the address when it is asked for, and has done so before.
        case withdrawn(UInt32)

        /// The flaw in words for people.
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

    /// Reads what an offer or an acknowledgement gives.
    ///
    /// T1 and T2 are those of the server if they make sense, else half and seven eighths (RFC 2131 §4.4.5).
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

    /// Neither 0.x, nor loopback, nor link-local, nor multicast, nor reserved (RFC 6890).
    private static func isValidHostAddress(_ address: UInt32) -> Bool {
        let firstOctet = address >> 24
        return firstOctet > 0 && firstOctet != 127 && firstOctet < 224 && address >> 16 != 0xA9FE
    }

    /// The length of a mask whose ones are all in front.
    private static func prefixLength(_ mask: UInt32) -> UInt8? {
        let length = (~mask).leadingZeroBitCount
        return mask << UInt32(length) == 0 ? UInt8(length) : nil
    }
}
