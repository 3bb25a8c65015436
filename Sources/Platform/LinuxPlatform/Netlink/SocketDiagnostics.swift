internal import CLinux
internal import Glibc
public import Wire

/// Lists the machine's TCP connections through sock_diag(7).
///
/// This includes those of other processes, and closed sockets that are still sending their last data.
public enum SocketDiagnostics {
    /// Returns the peer addresses of the active connections to each of the given local addresses.
    public static func activeConnections(
        to addresses: Set<IPAddress>, ports: Set<UInt16>? = nil
    ) throws(SystemError) -> [IPAddress: [SocketAddress]] {
        var peers: [IPAddress: [SocketAddress]] = [:]
        for (local, peer) in try activeEndpoints(at: addresses, ports: ports) {
            peers[local.ip, default: []].append(peer)
        }
        return peers
    }

    /// Returns both ends of the active connections to the given local addresses.
    ///
    /// Connections in FIN-WAIT-2 or TIME-WAIT do not count. If `ports` is given, only those local ports count. Throws
    /// if the list is unavailable, for example because the kernel lacks `tcp_diag`.
    public static func activeEndpoints(
        at addresses: Set<IPAddress>, ports: Set<UInt16>?
    ) throws(SystemError) -> [(local: SocketAddress, peer: SocketAddress)] {
        let socket = try NetlinkSocket(protocol: NETLINK_SOCK_DIAG)
        var found: [(local: SocketAddress, peer: SocketAddress)] = []
        // IPv4 connections of dual-stack sockets appear in the IPv6 list.
        for family in [AF_INET, AF_INET6] {
            for message in try socket.dump(
                dumpRequest(family, IPPROTO_TCP), sequence: 1, operation: "list the connections")
            {
                guard let (local, peer) = endpoints(message), addresses.contains(local.ip),
                    ports?.contains(local.port) != false
                else { continue }
                found.append((local, peer))
            }
        }
        return found
    }

    /// struct inet_diag_req_v2 (linux/inet_diag.h).
    static func dumpRequest(_ family: Int32, _ protocolNumber: Int) -> NetlinkRequest {
        var request = NetlinkRequest(type: 20, flags: netlinkDumpFlags)
        request.append(UInt8(family))
        request.append(UInt8(truncatingIfNeeded: protocolNumber))
        request.append(UInt16(0))
        request.append(activeStates)
        for _ in 0..<12 { request.append(UInt32(0)) }
        return request
    }

    /// A bit mask of states from linux/tcp_states.h: ESTABLISHED, SYN-RECEIVED, FIN-WAIT-1, CLOSE-WAIT, LAST-ACK,
    /// CLOSING, NEW-SYN-RECEIVED.
    private static let activeStates = [1, 3, 4, 8, 9, 11, 12].reduce(UInt32(0)) { $0 | 1 << $1 }

    /// Parses the endpoints in struct inet_diag_msg: ports at offsets 4 and 6, addresses at 8 and 24.
    private static func endpoints(_ message: NetlinkMessage) -> (local: SocketAddress, peer: SocketAddress)? {
        let payload = Array(message.payload)
        guard payload.count >= 40 else { return nil }
        let isIPv4 = payload[0] == UInt8(AF_INET)
        guard let local = address(payload[8..<24], isIPv4: isIPv4), let peer = address(payload[24..<40], isIPv4: isIPv4)
        else { return nil }
        func port(_ offset: Int) -> UInt16 { UInt16(payload[offset]) << 8 | UInt16(payload[offset + 1]) }
        return (SocketAddress(ip: local, port: port(4)), SocketAddress(ip: peer, port: port(6)))
    }

    private static func address(_ bytes: ArraySlice<UInt8>, isIPv4: Bool) -> IPAddress? {
        IPAddress(bytes: Array(isIPv4 ? bytes.prefix(4) : bytes))?.unmapped
    }
}
