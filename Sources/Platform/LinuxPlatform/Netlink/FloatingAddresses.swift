internal import CLinux
internal import Glibc
public import Wire

/// Adds floating addresses to interfaces with a finite lifetime, so that the kernel removes any that are not renewed.
///
/// Each is a host address (/32 or /128), so it adds no subnet route. The machine must not use or advertise it as its
/// own. It is therefore deprecated from the start (RFC 4862 §5.5.4): Avahi and systemd-resolved do not publish it, and
/// IPv6 source selection prefers any other address. IPv4 source selection only considers the scope, so the address has
/// host scope. That keeps it from being a source, also for Avahi, while replies to incoming connections still use it.
///
/// IPv6 addresses skip duplicate address detection, because the election has already chosen the holder.
public final class FloatingAddresses {
    private let socket: NetlinkSocket
    private var sequence: UInt32 = 0

    /// The index of the loopback interface. An address there is local, but is not advertised on any link.
    public static var loopbackIndex: UInt32? {
        let index = if_nametoindex("lo")
        return index == 0 ? nil : index
    }

    /// Opens an rtnetlink socket in the calling thread's network namespace.
    public init() throws(SystemError) { socket = try NetlinkSocket() }

    /// Adds the address with the given lifetime, or renews it if present. Returns nil on success, otherwise the error.
    ///
    /// An IPv4 address is reachable on return; an IPv6 address slightly later, because the kernel adds its route
    /// asynchronously. `ip` must not be one of the machine's own addresses (`Interface.hasOwnAddress`), or an IPv6 one
    /// would get a finite lifetime. The kernel counts whole seconds and removes the address up to 0.25 s late
    /// (measured).
    public func claim(_ ip: IPAddress, on interface: UInt32, validFor seconds: UInt32) -> SystemError? {
        let flags = NLM_F_CREATE | NLM_F_REPLACE
        var request = addressRequest(RTM_NEWADDR, flags: flags, ip, interface)
        // struct ifa_cacheinfo: preferred, valid, created, updated.
        request.appendAttribute(
            IFA_CACHEINFO, hostBytes(0) + hostBytes(seconds) + [UInt8](repeating: 0, count: 8))
        request.appendAttribute(IFA_FLAGS, hostBytes(ip.isIPv4 ? 0 : UInt32(IFA_F_NODAD | IFA_F_NOPREFIXROUTE)))
        guard let code = send(request) else { return nil }
        return SystemError(
            operation: "add the floating address \(ip) to interface \(interface)", code: code,
            advice: advice(for: code, ip))
    }

    /// Removes the address. Returns nil on success or if the address or interface is missing, otherwise the error.
    public func release(_ ip: IPAddress, on interface: UInt32) -> SystemError? {
        guard let code = send(addressRequest(RTM_DELADDR, flags: 0, ip, interface)) else { return nil }
        if code == EADDRNOTAVAIL || code == ENODEV { return nil }
        return SystemError(
            operation: "remove the floating address \(ip) from interface \(interface)", code: code,
            advice: advice(for: code, ip))
    }

    /// Builds a request with struct ifaddrmsg and the address attributes.
    private func addressRequest(_ type: Int, flags: Int32, _ ip: IPAddress, _ interface: UInt32) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: flags | NLM_F_ACK)
        request.append(UInt8(ip.isIPv4 ? AF_INET : AF_INET6))
        request.append(UInt8(ip.isIPv4 ? 32 : 128))
        request.append(UInt8(0))
        // For IPv6, the kernel derives the scope from the address instead.
        request.append(UInt8(RT_SCOPE_HOST.rawValue))
        request.append(interface)
        request.appendAttribute(IFA_LOCAL, ip.bytes)
        request.appendAttribute(IFA_ADDRESS, ip.bytes)
        return request
    }

    /// Executes a request. Returns nil on success, otherwise the errno.
    private func send(_ request: NetlinkRequest) -> Int32? {
        sequence &+= 1
        return socket.execute(request, sequence: sequence)
    }

    private func advice(for code: Int32, _ ip: IPAddress) -> String? {
        switch code {
        case EPERM: "Run bramble as root, or give the service the capability CAP_NET_ADMIN."
        case EACCES where !ip.isIPv4, EOPNOTSUPP where !ip.isIPv4:
            "IPv6 is switched off on this interface (net.ipv6.conf.….disable_ipv6)."
        case ENODEV: "The interface is gone. The address comes back with it."
        default: nil
        }
    }
}
