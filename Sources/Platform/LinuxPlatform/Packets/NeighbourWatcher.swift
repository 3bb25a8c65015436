internal import CLinux
internal import Glibc
public import Wire

/// Receives neighbour solicitations and advertisements, to detect hosts that use an IPv6 address or are about to.
public final class NeighbourWatcher: Sendable {
    /// A received neighbour discovery message.
    public struct ReceivedClaim: Hashable, Sendable {
        /// The parsed claim.
        public let claim: NeighbourClaim
        /// The sender's MAC address from the message, or else from the Ethernet header.
        public let mac: MACAddress
        /// The index of the receiving interface.
        public let interface: UInt32
    }

    private let socket: Descriptor
    /// A UDP socket that only holds the solicited-node multicast memberships.
    private let membershipSocket: Descriptor

    /// Listens on all interfaces for these addresses (RFC 4862 §5.4). Needs CAP_NET_RAW.
    public init(for addresses: [IPAddress]) throws(SystemError) {
        socket = try .packetSocket(Int32(SOCK_DGRAM.rawValue))
        membershipSocket = try .socket(AF_INET6, Int32(SOCK_DGRAM.rawValue), 0, "a UDP socket")
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, 1 << 16)
        try listen(for: addresses)
        try check(bramble_bind_packet(socket.rawValue, EtherType.ipv6, 0), "listen for neighbour discovery")
    }

    /// Attaches a filter that accepts only messages about these addresses or virtual routers, to avoid needless wake-ups.
    public func listen(for addresses: [IPAddress]) throws(SystemError) {
        // The filter compares only the last 32 bits. The full address is compared after a packet is received.
        let suffixes = addresses.compactMap { address -> UInt32? in
            if case .v6(_, let low) = address { UInt32(truncatingIfNeeded: low) } else { nil }
        }
        // The link-layer address option comes last, because a load beyond the end drops the packet.
        let routers = BPFFilter.accept(ifWordAt: [66], isOneOf: [MACAddress.virtualRouterPrefix])
        // Check the next header and ICMPv6 type, then the target and source suffixes (RFC 8200 §3, RFC 4861 §4.3).
        let messages = BPFFilter.require(
            byteAt: 6, isOneOf: [UInt32(NeighbourDiscovery.icmpv6)],
            then: BPFFilter.require(
                byteAt: 40,
                isOneOf: [NeighbourDiscovery.solicitation, NeighbourDiscovery.advertisement].map(UInt32.init),
                then: BPFFilter.accept(ifWordAt: [60, 20], isOneOf: suffixes, else: routers)))
        let program = BPFFilter.requireAddressedToHost(then: messages)
        try BPFFilter.attach(program, to: socket.rawValue)
    }

    /// Joins the address's solicited-node group on an interface (RFC 4862 §5.4.2). One call is enough.
    public func join(_ address: IPAddress, on interface: UInt32) {
        guard let group = NeighbourDiscovery.solicitedNodeGroup(of: address) else { return }
        var endpoint = bramble_endpoint(group, interface: interface)
        // Errors are harmless: the group is already joined, or the link has no multicast and so no solicitations.
        _ = bramble_join_group(membershipSocket.rawValue, &endpoint)
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// Reads at most `limit` queued packets and returns the valid ones; nil if none was queued. Never blocks.
    public func drain(limit: Int = 64) -> [ReceivedClaim]? {
        var received: [ReceivedClaim] = []
        var buffer = [UInt8](repeating: 0, count: 256)
        var source = [UInt8](repeating: 0, count: 6)
        var interface: UInt32 = 0
        for index in 0..<limit {
            let count = bramble_receive_packet(socket.rawValue, &buffer, buffer.count, &interface, &source)
            if count < 0 {
                // ENETDOWN is reported once when the interface goes down, so it is safe to continue.
                if errno == EINTR || errno == ENETDOWN { continue }
                return index == 0 ? nil : received
            }
            guard count <= buffer.count, let claim = try? NeighbourClaim(decoding: Array(buffer.prefix(count))),
                let mac = claim.mac ?? MACAddress(bytes: source)
            else { continue }
            received.append(ReceivedClaim(claim: claim, mac: mac, interface: interface))
        }
        return received
    }
}
