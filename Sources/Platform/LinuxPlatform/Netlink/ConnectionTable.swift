internal import CLinux
public import Wire

/// The kernel's connection tracking table, read through ctnetlink (linux/netfilter/nfnetlink_conntrack.h).
public final class ConnectionTable {
    /// An open TCP connection whose destination is rewritten.
    public struct Entry: Hashable, Sendable {
        /// The client's address and port.
        public let client: SocketAddress
        /// The address and port that the client has connected to.
        public let server: SocketAddress
        /// The address that the packets are delivered to.
        public let target: IPAddress
    }

    /// The CTA_* attribute types.
    private enum Attribute {
        static let (original, reply, protocolInfo): (UInt16, UInt16, UInt16) = (1, 2, 4)
        static let (status, statusMask) = (3, 26)
    }

    /// IPS_DST_NAT.
    private static let destinationNAT: UInt32 = 1 << 5
    /// The TCP states ESTABLISHED, FIN_WAIT and CLOSE_WAIT.
    private static let openStates: ClosedRange<UInt8> = 3...5

    private let socket: NetlinkSocket
    private var sequence: UInt32 = 0

    /// Opens a socket in the calling thread's network namespace.
    public init() throws(SystemError) { socket = try NetlinkSocket(protocol: NETLINK_NETFILTER) }

    /// Lists the open TCP connections with destination NAT.
    public func destinationNATs() throws(SystemError) -> [Entry] {
        sequence &+= 1
        // NFNL_SUBSYS_CTNETLINK and IPCTNL_MSG_CT_GET. Kernels before 5.15 ignore the filter.
        var request = NetlinkRequest(netfilterSubsystem: 1, command: 1, flags: netlinkDumpFlags)
        for type in [Attribute.status, Attribute.statusMask] {
            request.appendAttribute(type, hostBytes(Self.destinationNAT.bigEndian))
        }
        return try socket.dump(request, sequence: sequence, operation: "list the tracked connections").compactMap {
            let attributes = $0.attributes(after: 4)
            // CTA_PROTOINFO_TCP, and in it CTA_PROTOINFO_TCP_STATE.
            guard let state = attributes[Attribute.protocolInfo]?.netlinkAttributes[1]?.netlinkAttributes[1]?.first,
                Self.openStates.contains(state), let original = Self.tuple(attributes[Attribute.original]),
                let reply = Self.tuple(attributes[Attribute.reply]), reply.source != original.destination
            else { return nil }
            return Entry(client: original.source, server: original.destination, target: reply.source.ip)
        }
    }

    /// Parses CTA_TUPLE_IP, with IPv4 addresses as 1 and 2 or IPv6 ones as 3 and 4, and CTA_TUPLE_PROTO.
    private static func tuple(_ bytes: ArraySlice<UInt8>?) -> (source: SocketAddress, destination: SocketAddress)? {
        guard let parts = bytes?.netlinkAttributes, let ips = parts[1]?.netlinkAttributes,
            let ports = parts[2]?.netlinkAttributes
        else { return nil }
        func address(_ side: UInt16) -> SocketAddress? {
            guard let bytes = ips[1 + side] ?? ips[3 + side], let ip = IPAddress(bytes: Array(bytes)),
                let port = ports[2 + side]?.hostInteger(UInt16.self, at: 0)
            else { return nil }
            return SocketAddress(ip: ip, port: UInt16(bigEndian: port))
        }
        guard let source = address(0), let destination = address(1) else { return nil }
        return (source, destination)
    }
}
