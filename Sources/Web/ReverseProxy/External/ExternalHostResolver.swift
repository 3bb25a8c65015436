internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Wire

/// Resolves an external host with `getaddrinfo`, and filters out the addresses that it must not reach.
final class ExternalHostResolver: Resolver, Sendable {
    private let host: ExternalHost
    private let eventLoop: any EventLoop

    init(_ host: ExternalHost, on eventLoop: any EventLoop) { (self.host, self.eventLoop) = (host, eventLoop) }

    /// A dedicated thread pool, so that slow lookups don't delay other blocking work.
    static let threadPool: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 2)
        pool.start()
        return pool
    }()

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[NIOCore.SocketAddress]> {
        resolve(host: host, AF_INET)
    }
    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[NIOCore.SocketAddress]> {
        resolve(host: host, AF_INET6)
    }
    func cancelQueries() {}

    /// Runs the blocking lookup on the thread pool.
    private func resolve(host name: String, _ family: CInt) -> EventLoopFuture<[NIOCore.SocketAddress]> {
        let host = host
        return Self.threadPool.runIfActive(eventLoop: eventLoop) {
            try Self.addresses(of: name, family).filter(host.allows).map {
                try NIOCore.SocketAddress(ipAddress: $0.description, port: Int(host.origin.port))
            }
        }
    }

    /// The addresses of a host name in one family; empty if the lookup fails. This call blocks.
    static func addresses(of name: String, _ family: CInt) -> [IPAddress] {
        var hints = addrinfo()
        (hints.ai_family, hints.ai_socktype) = (family, CInt(SOCK_STREAM.rawValue))
        var first: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(name, nil, &hints, &first) == 0 else { return [] }
        defer { freeaddrinfo(first) }
        var addresses: [IPAddress] = []
        var next = first
        while let entry = next?.pointee {
            if let address = address(entry), !addresses.contains(address) { addresses.append(address) }
            next = entry.ai_next
        }
        return addresses
    }

    private static func address(_ entry: addrinfo) -> IPAddress? {
        let bytes = UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen))
        // The address follows the family and the port, and in IPv6 also the flow label.
        return switch entry.ai_family {
        case AF_INET where bytes.count >= 8: IPAddress(bytes: Array(bytes[4..<8]))
        case AF_INET6 where bytes.count >= 24: IPAddress(bytes: Array(bytes[8..<24]))
        default: nil
        }
    }
}
