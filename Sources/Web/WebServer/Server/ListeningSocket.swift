internal import Glibc
internal import NIOCore
package import Wire

/// A listening TCP socket. Opening one is synchronous, so that a port can be tested without an event loop.
///
/// The caller closes the descriptor, or passes it to a channel.
package struct ListeningSocket: Sendable {
    /// What a socket does with its port.
    package enum Mode: Sendable {
        /// Listens, and shares the port with no other socket.
        case exclusive
        /// Listens on a port that this user may have reserved.
        case reserved
        /// Only binds the port. Connections are refused, and other users can't listen there (SO_REUSEPORT in socket(7)).
        case reservation
    }

    package let descriptor: Int32
    /// The bound address, with the actual port if 0 was requested.
    package let address: Wire.SocketAddress
    /// Whether this IPv6 wildcard socket accepts IPv4 connections too.
    let isDualStack: Bool

    package func close() { Glibc.close(descriptor) }

    /// Sets how many connections the kernel queues for `accept`.
    func setBacklog(_ backlog: Int32) { listen(descriptor, backlog) }

    /// Whether the socket accepts the connections to `ip`.
    func covers(_ ip: IPAddress) -> Bool {
        isDualStack || address.ip == ip || address.ip.isWildcard && address.ip.isIPv4 == ip.isIPv4
    }

    /// Binds all of `addresses`, or none if one fails. An empty list means all addresses.
    ///
    /// An address need not be assigned yet, because the server must already listen when a floating address arrives.
    /// Loopback is always included, for the node's own health checks.
    package static func open(
        _ addresses: [IPAddress], port: UInt16, mode: Mode = .exclusive
    ) throws(BindError) -> [ListeningSocket] {
        guard !addresses.isEmpty else { return [try openWildcard(port: port, mode: mode)] }
        let addresses = includingLoopback(addresses)
        for _ in 0..<10 where port == 0 {
            // The kernel picks a port that is free on the first address, but it may be in use on the others.
            do throws(BindError) { return try openEach(addresses, port: 0, mode: mode) } catch {
                guard case .portInUse = error else { throw error }
            }
        }
        return try openEach(addresses, port: port, mode: mode)
    }

    /// The listed addresses, plus 127.0.0.1 unless one of them already covers loopback.
    static func includingLoopback(_ listed: [IPAddress]) -> [IPAddress] {
        let hasLoopback = listed.contains { ip in
            switch ip {
            case .v4(let number): number == 0 || number >> 24 == 127
            case .v6: ip == .v6(0, 0) || ip == .v6(0, 1)
            }
        }
        return hasLoopback ? listed : listed + [.v4(0x7F00_0001)]
    }

    private static func openEach(
        _ addresses: [IPAddress], port: UInt16, mode: Mode
    ) throws(BindError) -> [ListeningSocket] {
        var sockets: [ListeningSocket] = []
        for ip in addresses {
            do throws(BindError) {
                // With port 0, all addresses get the port that the first one got.
                sockets.append(try open(ip, port: sockets.first?.address.port ?? port, mode: mode))
            } catch {
                for socket in sockets { socket.close() }
                throw error
            }
        }
        return sockets
    }

    /// Binds one dual-stack wildcard socket, falling back to IPv4 if the system has no IPv6.
    private static func openWildcard(port: UInt16, mode: Mode) throws(BindError) -> ListeningSocket {
        do throws(BindError) {
            return try open(.v6(0, 0), port: port, isDualStack: true, mode: mode)
        } catch {
            switch error {
            case .portInUse, .notPermitted: throw error
            case .addressNotAvailable, .failed: return try open(.v4(0), port: port, mode: mode)
            }
        }
    }

    /// Binds one address.
    static func open(
        _ ip: IPAddress, port: UInt16, isDualStack: Bool = false, mode: Mode = .exclusive
    ) throws(BindError) -> ListeningSocket {
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = socket(ip.isIPv4 ? AF_INET : AF_INET6, type, 0)
        do {
            try check(descriptor, "socket")
            try setOptions(descriptor, isIPv4: ip.isIPv4, isDualStack: isDualStack)
            if mode != .exclusive { try setOption(descriptor, SOL_SOCKET, SO_REUSEPORT) }
            try NIOCore.SocketAddress(ipAddress: ip.description, port: Int(port)).withSockAddr {
                try check(bind(descriptor, $0, socklen_t($1)), "bind")
            }
            if mode == .reservation {
                // With this option, anybody could listen on a port that is only bound.
                try setOption(descriptor, SOL_SOCKET, SO_REUSEADDR, to: false)
            } else {
                try check(listen(descriptor, SOMAXCONN), "listen")
            }
            let address = Wire.SocketAddress(ip: ip, port: try boundPort(of: descriptor))
            return ListeningSocket(descriptor: descriptor, address: address, isDualStack: isDualStack)
        } catch {
            if descriptor >= 0 { Glibc.close(descriptor) }
            throw BindError(error, at: Wire.SocketAddress(ip: ip, port: port))
        }
    }

    private static func setOptions(_ descriptor: Int32, isIPv4: Bool, isDualStack: Bool) throws(IOError) {
        try setOption(descriptor, SOL_SOCKET, SO_REUSEADDR)
        // Accepted sockets inherit this option, which saves a system call per connection.
        try setOption(descriptor, IPPROTO_TCP, TCP_NODELAY)
        // FREEBIND allows binding an address that isn't assigned to this machine (ip(7), ipv6(7)).
        if isIPv4 {
            try setOption(descriptor, IPPROTO_IP, IP_FREEBIND)
        } else {
            try setOption(descriptor, IPPROTO_IPV6, IPV6_FREEBIND)
            try setOption(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, to: !isDualStack)
        }
        // If the process is privileged enough, also accept connections for addresses that another node holds.
        try? setOption(descriptor, IPPROTO_IP, IP_TRANSPARENT)
    }

    private static func setOption(
        _ descriptor: Int32, _ level: some BinaryInteger, _ name: Int32, to isOn: Bool = true
    ) throws(IOError) {
        var value: Int32 = isOn ? 1 : 0
        let size = socklen_t(MemoryLayout<Int32>.size)
        try check(setsockopt(descriptor, Int32(level), name, &value, size), "setsockopt")
    }

    private static func boundPort(of descriptor: Int32) throws(IOError) -> UInt16 {
        // struct sockaddr_in and struct sockaddr_in6 both start with family and port. The kernel truncates the rest.
        var address: (family: UInt16, port: UInt16, rest: UInt32, padding: UInt64) = (0, 0, 0, 0)
        var size = socklen_t(MemoryLayout.size(ofValue: address))
        let result = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &size) }
        }
        try check(result, "getsockname")
        return UInt16(bigEndian: address.port)
    }

    private static func check(_ result: Int32, _ call: String) throws(IOError) {
        if result < 0 { throw IOError(errnoCode: errno, reason: call) }
    }
}

extension IPAddress {
    /// Whether this is `0.0.0.0` or `::`.
    var isWildcard: Bool { self == .v4(0) || self == .v6(0, 0) }
}
