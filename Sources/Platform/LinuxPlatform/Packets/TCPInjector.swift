internal import CLinux
internal import Glibc
public import Wire

/// Sends TCP segments that belong to no socket of this machine, through raw IP sockets. The kernel routes them.
public final class TCPInjector {
    /// The firewall mark of the packets: "brmi" in ASCII.
    static let mark: UInt32 = 0x6272_6D69
    /// Room for the packets of clients whose MAC address is still being looked up.
    private static let sendBufferSize: Int32 = 4 << 20

    private let ipv4: Descriptor
    /// Invalid if the kernel has no IPv6.
    private let ipv6: Descriptor

    /// Opens the sockets. They receive nothing.
    public init() throws(SystemError) {
        ipv4 = try Self.open(AF_INET)
        ipv6 = (try? Self.open(AF_INET6)) ?? Descriptor(owning: -1)
    }

    private static func open(_ family: Int32) throws(SystemError) -> Descriptor {
        let socket = try Descriptor.socket(family, Int32(SOCK_RAW.rawValue), Int32(IPPROTO_RAW), "a raw socket")
        // SO_MARK and SO_SNDBUFFORCE.
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, 36, Int32(mark))
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, 32, sendBufferSize)
        return socket
    }

    /// Sends a segment without blocking, and returns whether the kernel took it. A link-local address is skipped, because
    /// its interface is unknown.
    @discardableResult
    public func send(_ segment: TCPSegment) -> Bool {
        guard !segment.source.ip.isLinkLocal, !segment.destination.ip.isLinkLocal else { return false }
        let socket = segment.destination.ip.isIPv4 ? ipv4.rawValue : ipv6.rawValue
        let packet = segment.packet
        var destination = bramble_endpoint(segment.destination.ip)
        return bramble_send(socket, packet, packet.count, &destination, nil) == packet.count
    }

    /// Sends ACKs with wrong sequence numbers, which a TCP client answers with the right ones (RFC 9293 §3.10.7.4).
    ///
    /// A router with Linux 6.1 or later passes old numbers through its NAT, and drops those from the future. Of two that
    /// are 2³¹ apart, one is old. So one of the four combinations gets through.
    public func tickle(_ client: SocketAddress, from server: SocketAddress) {
        for sequence: UInt32 in [1, 1 << 31 + 1] {
            for acknowledgment: UInt32 in [1, 1 << 31 + 1] {
                send(TCPSegment(from: server, to: client, sequence: sequence, acknowledgment: acknowledgment))
            }
        }
    }
}
