internal import CLinux
internal import Glibc
public import Wire

/// A change to this machine's links or addresses.
public enum NetworkChange: Hashable, Sendable {
    /// An interface appeared, went up or down, or lost or regained its carrier. The value contains no addresses.
    case link(Interface)
    /// An interface was removed.
    case linkRemoved(index: UInt32, name: String)
    /// An address was added, or its lifetime or flags changed. Each renewal of a floating address also causes this.
    case addressAdded(Interface.Address, interface: UInt32)
    /// An address was removed or has expired.
    ///
    /// `by` is the netlink port ID of the requester (see `NetlinkSender`). It is 0 on expiry, for removals that
    /// bypassed netlink, and always for IPv6.
    case addressRemoved(IPAddress, interface: UInt32, by: UInt32)
    /// The receive buffer overflowed and notifications were lost. List the interfaces again.
    case overrun
}

/// Receives rtnetlink notifications about links and addresses.
public final class NetworkMonitor: Sendable {
    private let socket: NetlinkSocket

    /// Subscribes in the calling thread's network namespace. Changes are queued from now on until they are drained.
    public init() throws(SystemError) {
        socket = try NetlinkSocket(groups: UInt32(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR))
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.descriptor }

    /// Reads the queued changes, oldest first, from at most `limit` datagrams; never blocks.
    public func drain(limit: Int = 64) -> [NetworkChange] {
        var changes: [NetworkChange] = []
        for _ in 0..<limit {
            switch socket.receive(flags: Int32(MSG_DONTWAIT)) {
            case .failed(EAGAIN): return changes
            case .failed: if changes.last != .overrun { changes.append(.overrun) }
            case .messages(let messages): changes += messages.compactMap(NetworkChange.init)
            }
        }
        return changes
    }
}

extension NetworkChange {
    /// Parses a notification; nil if it is not about a link or an address.
    init?(_ message: NetlinkMessage) {
        switch Int(message.type) {
        case RTM_NEWLINK:
            guard let interface = Interface(link: message) else { return nil }
            self = .link(interface)
        case RTM_DELLINK:
            guard let interface = Interface(link: message) else { return nil }
            self = .linkRemoved(index: interface.index, name: interface.name)
        case RTM_NEWADDR:
            guard let (index, address) = Interface.Address.parse(message) else { return nil }
            self = .addressAdded(address, interface: index)
        case RTM_DELADDR:
            guard let (index, address) = Interface.Address.parse(message) else { return nil }
            self = .addressRemoved(address.ip, interface: index, by: message.portID)
        default: return nil
        }
    }
}
