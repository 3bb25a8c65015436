internal import CLinux
internal import Glibc
internal import Wire

/// The main routing table of the calling thread's network namespace.
enum RouteTable {
    /// The index of the interface of the preferred route to the subnet of `address`; nil if there is no such route.
    static func interface(toSubnetOf address: Interface.Address) throws(SystemError) -> UInt32? {
        // struct rtmsg has 12 bytes: the family at 0, the prefix length at 1 and the table at 4.
        var request = NetlinkRequest(type: Int32(RTM_GETROUTE), flags: netlinkDumpFlags)
        request.append(UInt8(address.ip.isIPv4 ? AF_INET : AF_INET6))
        for _ in 1..<12 { request.append(UInt8(0)) }
        // The kernel lists the routes to one destination in the order of preference.
        for route in try NetlinkSocket().dump(request, sequence: 1, operation: "list the routes") {
            let attributes = route.attributes(after: 12)
            guard route.payload.hostInteger(UInt8.self, at: 1) == UInt8(clamping: address.prefix),
                route.payload.hostInteger(UInt8.self, at: 4) == UInt8(RT_TABLE_MAIN.rawValue),
                let destination = attributes[UInt16(RTA_DST.rawValue)].flatMap({ IPAddress(bytes: Array($0)) }),
                destination.matches(address.ip, prefix: address.prefix)
            else { continue }
            return attributes[UInt16(RTA_OIF.rawValue)]?.hostInteger(UInt32.self, at: 0)
        }
        return nil
    }
}
