internal import CLinux
public import Wire

/// The interfaces of the calling thread's network namespace.
public enum InterfaceList {
    /// Lists all interfaces with their addresses, sorted by index.
    public static func current() throws(SystemError) -> [Interface] {
        let socket = try NetlinkSocket()
        let links = try socket.dump(dumpRequest(RTM_GETLINK), sequence: 1, operation: "list the network interfaces")
        let addresses = try socket.dump(dumpRequest(RTM_GETADDR), sequence: 2, operation: "list the network addresses")
        var interfaces = links.compactMap(Interface.init(link:)).sorted { $0.index < $1.index }
        for position in interfaces.indices { interfaces[position].medium = interfaces[position].readMedium() }
        for message in addresses {
            guard let (index, address) = Interface.Address.parse(message) else { continue }
            guard let position = interfaces.firstIndex(where: { $0.index == index }) else { continue }
            interfaces[position].addresses.append(address)
        }
        return interfaces
    }

    /// The interface whose subnet contains `ip`, and which can therefore hold it as a floating address; nil if none.
    ///
    /// Prefers the longest prefix, then a running interface, then one that isn't wireless, then the lowest index.
    /// Ignores loopback and interfaces that are down.
    public static func interface(for ip: IPAddress, in interfaces: [Interface]) -> Interface? {
        func rank(_ interface: Interface) -> (Int, Int, Int, Int)? {
            guard interface.isUp, !interface.isLoopback, let prefix = interface.prefixLength(containing: ip) else {
                return nil
            }
            return (prefix, interface.isRunning ? 1 : 0, interface.medium == .wireless ? 0 : 1, -Int(interface.index))
        }
        let ranked = interfaces.compactMap { interface in rank(interface).map { (rank: $0, interface: interface) } }
        return ranked.max { $0.rank < $1.rank }?.interface
    }

    private static func dumpRequest(_ type: Int) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: netlinkDumpFlags)
        // An all-zero header (family 0) requests everything. struct ifinfomsg is twice as long as struct ifaddrmsg.
        for _ in 0..<(type == RTM_GETLINK ? 4 : 2) { request.append(UInt32(0)) }
        return request
    }
}

/// NLM_F_DUMP (NLM_F_ROOT | NLM_F_MATCH). The kernel's macro is an expression, which Swift does not import.
let netlinkDumpFlags: Int32 = 0x300

extension Interface {
    /// Parses an RTM_NEWLINK or RTM_DELLINK message (struct ifinfomsg and attributes); nil if it is truncated.
    init?(link message: NetlinkMessage) {
        let payload = message.payload
        guard message.type == UInt16(RTM_NEWLINK) || message.type == UInt16(RTM_DELLINK),
            let type = payload.hostInteger(UInt16.self, at: 2), let index = payload.hostInteger(Int32.self, at: 4),
            index > 0,
            let flags = payload.hostInteger(UInt32.self, at: 8)
        else { return nil }
        func has(_ flag: UInt32) -> Bool { flags & flag != 0 }
        let attributes = message.attributes(after: 16)
        let isEthernet = type == LinkFlag.ethernetHardware
        self.init(
            index: UInt32(index),
            name: attributes[UInt16(IFLA_IFNAME)]?.nullTerminatedString ?? "\(index)",
            mac: isEthernet ? attributes[UInt16(IFLA_ADDRESS)].flatMap { MACAddress(bytes: Array($0)) } : nil,
            isUp: has(LinkFlag.up), isRunning: has(LinkFlag.up) && has(LinkFlag.running) && has(LinkFlag.lowerUp),
            isLoopback: has(LinkFlag.loopback), canBroadcast: has(LinkFlag.broadcast),
            canMulticast: has(LinkFlag.multicast),
            mtu: attributes[UInt16(IFLA_MTU)]?.hostInteger(UInt32.self, at: 0) ?? 0)
    }
}

extension Interface.Address {
    /// Parses an RTM_NEWADDR or RTM_DELADDR message (struct ifaddrmsg and attributes); nil if it is malformed.
    static func parse(_ message: NetlinkMessage) -> (interface: UInt32, address: Interface.Address)? {
        let payload = message.payload
        guard message.type == UInt16(RTM_NEWADDR) || message.type == UInt16(RTM_DELADDR),
            let prefix = payload.hostInteger(UInt8.self, at: 1),
            let headerFlags = payload.hostInteger(UInt8.self, at: 2),
            let index = payload.hostInteger(UInt32.self, at: 4)
        else { return nil }
        let attributes = message.attributes(after: 8)
        func ip(_ kind: Int) -> IPAddress? { attributes[UInt16(kind)].flatMap { IPAddress(bytes: Array($0)) } }
        // On a point-to-point link IFA_ADDRESS is the peer, so prefer IFA_LOCAL.
        guard let local = ip(IFA_LOCAL) ?? ip(IFA_ADDRESS) else { return nil }
        let flags = attributes[UInt16(IFA_FLAGS)]?.hostInteger(UInt32.self, at: 0) ?? UInt32(headerFlags)
        let valid = attributes[UInt16(IFA_CACHEINFO)]?.hostInteger(UInt32.self, at: 4)
        let address = Interface.Address(
            ip: local, prefix: Int(prefix), broadcast: local.isIPv4 ? ip(IFA_BROADCAST) : nil,
            isDeprecated: flags & UInt32(IFA_F_DEPRECATED) != 0,
            isTentative: flags & UInt32(IFA_F_TENTATIVE | IFA_F_DADFAILED) != 0
                && flags & UInt32(IFA_F_OPTIMISTIC) == 0,
            isSecondary: local.isIPv4 && flags & UInt32(IFA_F_SECONDARY) != 0,
            // IFA_F_TEMPORARY is the same bit.
            isTemporary: !local.isIPv4 && flags & UInt32(IFA_F_SECONDARY) != 0,
            validSeconds: valid == .max ? nil : valid)
        return (index, address)
    }
}

/// The IFF_* flags and ARPHRD_ETHER, from the kernel's `if.h` and `if_arp.h`.
private enum LinkFlag {
    static let up: UInt32 = 1 << 0
    static let broadcast: UInt32 = 1 << 1
    static let loopback: UInt32 = 1 << 3
    static let running: UInt32 = 1 << 6
    static let multicast: UInt32 = 1 << 12
    static let lowerUp: UInt32 = 1 << 16
    static let ethernetHardware: UInt16 = 1
}
