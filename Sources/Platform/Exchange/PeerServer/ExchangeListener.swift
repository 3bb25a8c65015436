internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import SharedLoop
internal import Wire

/// The exchange could not bind its port.
public struct ListenError: Error, Sendable, CustomStringConvertible {
    let port: UInt16
    let code: Int32

    /// A message for users: what happened and what still works.
    public var description: String {
        let reason = code == EADDRINUSE ? "another program uses it" : String(cString: strerror(code))
        return "couldn't listen on TCP port \(port): \(reason). The site is still served, but other nodes can't get "
            + "new versions of it from this one"
    }
}

/// Opens the exchange's listening socket.
enum ExchangeListener {
    /// Listens on `address`, or for nil on all addresses: dual-stack, or IPv4 only if the system has no IPv6.
    static func open(_ address: IPAddress?, port: UInt16, to authenticator: PeerAuthenticator) async throws(ListenError)
        -> any Channel
    {
        if let address { return try await bind(address, port, authenticator) }
        do throws(ListenError) { return try await bind(.v6(0, 0), port, authenticator) } catch {
            guard error.code == EAFNOSUPPORT || error.code == EADDRNOTAVAIL else { throw error }
            return try await bind(.v4(0), port, authenticator)
        }
    }

    private static func bind(_ ip: IPAddress, _ port: UInt16, _ authenticator: PeerAuthenticator)
        async throws(ListenError) -> any Channel
    {
        var bootstrap = ServerBootstrap(group: SharedLoop.group)
            .serverChannelOption(.backlog, value: 64)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.autoRead, value: false)
            // Keepalive detects a peer that lost power, for which an app might otherwise wait forever.
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(KeepAlive.idle, value: 30)
            .childChannelOption(KeepAlive.interval, value: 10)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try authenticator.configure(channel) }
            }
        if ip == .v6(0, 0) {
            let onlyIPv6 = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
            bootstrap = bootstrap.serverChannelOption(onlyIPv6, value: 0)
        }
        do {
            return try await bootstrap.bind(host: ip.description, port: Int(port)).get()
        } catch {
            throw ListenError(port: port, code: (error as? IOError)?.errnoCode ?? EIO)
        }
    }
}
