internal import CLinux
public import Wire

/// The kernel's neighbour table (the ARP and NDP cache).
public enum NeighbourTable {
    /// Looks up the MAC address of `ip` on the interface with this index; nil if it is not cached.
    public static func mac(of ip: IPAddress, on interface: UInt32) throws(SystemError) -> MACAddress? {
        let socket = try NetlinkSocket()
        // struct ndmsg. Older kernels ignore the interface index and list all interfaces.
        var request = NetlinkRequest(type: Int32(RTM_GETNEIGH), flags: netlinkDumpFlags)
        request.append(UInt8(ip.isIPv4 ? AF_INET : AF_INET6))
        for _ in 0..<3 { request.append(UInt8(0)) }
        request.append(interface)
        request.append(UInt32(0))
        for message in try socket.dump(request, sequence: 1, operation: "list the neighbours") {
            guard message.type == UInt16(RTM_NEWNEIGH), message.payload.hostInteger(UInt32.self, at: 4) == interface
            else {
                continue
            }
            let attributes = message.attributes(after: 12)
            guard attributes[UInt16(NDA_DST)].map({ Array($0) }) == ip.bytes else { continue }
            return attributes[UInt16(NDA_LLADDR)].flatMap { MACAddress(bytes: Array($0)) }
        }
        return nil
    }
}
