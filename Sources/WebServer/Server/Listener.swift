internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Wire

/// Opens the server's listening sockets.
enum Listener {
    typealias ChannelInitializer = @Sendable (any Channel) -> EventLoopFuture<Void>
    private typealias BootstrapFactory = @Sendable () -> ServerBootstrap

    /// Binds all configured addresses, or none if one fails.
    ///
    /// An address need not be assigned yet, because the server must already listen when a floating address arrives.
    /// Loopback is always included, for the node's own health checks.
    static func bind(
        _ configuration: HTTPServer.Configuration, port: UInt16? = nil, on group: MultiThreadedEventLoopGroup,
        exhaustionMonitor: DescriptorExhaustionMonitor? = nil, initializer: @escaping ChannelInitializer
    ) async throws(BindError) -> [any Channel] {
        let requestedPort = port ?? configuration.port
        // Each socket needs a new bootstrap, because a bootstrap keeps the options set on it.
        let bootstrap: BootstrapFactory = {
            Self.makeBootstrap(group, backlog: configuration.backlog, exhaustionMonitor, initializer)
        }
        guard !configuration.addresses.isEmpty else {
            return [try await bindWildcard(bootstrap, port: requestedPort)]
        }
        let addresses = includingLoopback(configuration.addresses)
        for _ in 0..<10 where requestedPort == 0 {
            // The kernel picks a port that is free on the first address, but it may be in use on the others.
            do throws(BindError) { return try await bind(bootstrap, to: addresses, port: 0) } catch {
                guard case .portInUse = error else { throw error }
            }
        }
        return try await bind(bootstrap, to: addresses, port: requestedPort)
    }

    /// Binds all of `addresses`, or none if one fails.
    private static func bind(
        _ bootstrap: BootstrapFactory, to addresses: [IPAddress], port requestedPort: UInt16
    ) async throws(BindError) -> [any Channel] {
        var channels: [any Channel] = []
        for ip in addresses {
            // With port 0, all addresses get the port that the first one got.
            let port = channels.first?.localAddress?.port.flatMap(UInt16.init(exactly:)) ?? requestedPort
            let address = Wire.SocketAddress(ip: ip, port: port)
            do throws(BindError) {
                channels.append(try await bind(bootstrap, address, onlyIPv6: true))
            } catch {
                for channel in channels { try? await channel.close() }
                throw error
            }
        }
        return channels
    }

    /// The listed addresses, plus 127.0.0.1 unless one of them already covers loopback.
    private static func includingLoopback(_ listed: [IPAddress]) -> [IPAddress] {
        let hasLoopback = listed.contains { ip in
            switch ip {
            case .v4(let number): number == 0 || number >> 24 == 127
            case .v6: ip == .v6(0, 0) || ip == .v6(0, 1)
            }
        }
        return hasLoopback ? listed : listed + [.v4(0x7F00_0001)]
    }

    /// Binds one dual-stack wildcard socket, falling back to IPv4 if the system has no IPv6.
    private static func bindWildcard(_ bootstrap: BootstrapFactory, port: UInt16) async throws(BindError) -> any Channel
    {
        do throws(BindError) {
            return try await bind(bootstrap, Wire.SocketAddress(ip: .v6(0, 0), port: port), onlyIPv6: false)
        } catch {
            switch error {
            case .portInUse, .notPermitted: throw error
            case .addressNotAvailable, .failed:
                return try await bind(bootstrap, Wire.SocketAddress(ip: .v4(0), port: port), onlyIPv6: false)
            }
        }
    }

    private static func bind(
        _ bootstrap: BootstrapFactory, _ address: Wire.SocketAddress, onlyIPv6: Bool
    ) async throws(BindError) -> any Channel {
        var bootstrap = bootstrap()
        if !address.ip.isIPv4 {
            let option = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
            bootstrap = bootstrap.serverChannelOption(option, value: onlyIPv6 ? 1 : 0)
        }
        // Allows binding an address that isn't assigned to this machine (ip(7), ipv6(7)).
        let (level, name): (NIOBSDSocket.OptionLevel, Int32) =
            address.ip.isIPv4 ? (.ip, Int32(IP_FREEBIND)) : (.ipv6, Int32(IPV6_FREEBIND))
        let freeBind = ChannelOptions.Types.SocketOption(level: level, name: NIOBSDSocket.Option(rawValue: name))
        bootstrap = bootstrap.serverChannelOption(freeBind, value: 1)
        do {
            return try await bootstrap.bind(host: address.ip.description, port: Int(address.port)).get()
        } catch {
            throw BindError(error, at: address)
        }
    }

    private static func makeBootstrap(
        _ group: MultiThreadedEventLoopGroup, backlog: Int32, _ exhaustionMonitor: DescriptorExhaustionMonitor?,
        _ initializer: @escaping ChannelInitializer
    ) -> ServerBootstrap {
        ServerBootstrap(group: group)
            .serverChannelInitializer { channel in
                // If the process is privileged enough, also accept connections for addresses that another node holds.
                let transparent = ChannelOptions.Types.SocketOption(
                    level: .ip, name: .init(rawValue: Int32(IP_TRANSPARENT)))
                try? channel.syncOptions?.setOption(transparent, value: 1)
                return channel.eventLoop.makeCompletedFuture {
                    if let exhaustionMonitor {
                        try channel.pipeline.syncOperations.addHandler(AcceptErrorHandler(exhaustionMonitor))
                    }
                }
            }
            .serverChannelOption(.backlog, value: backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.maxMessagesPerRead, value: 64)
            // Accepted sockets inherit this option, which saves a system call per connection.
            .serverChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                do { try setChildOptions(channel) } catch { return channel.eventLoop.makeFailedFuture(error) }
                return initializer(channel)
            }
    }

    /// Sets a connection's options synchronously. `childChannelOption` would allocate a promise for each one.
    private static func setChildOptions(_ channel: any Channel) throws {
        guard let options = channel.syncOptions else { return }
        // The connection's handler decides when to read.
        try options.setOption(.autoRead, value: false)
        try options.setOption(.maxMessagesPerRead, value: 1)
        try options.setOption(.allowRemoteHalfClosure, value: true)
        try options.setOption(.writeBufferWaterMark, value: .init(low: 16 << 10, high: 64 << 10))
        let buffers = AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 16 << 10)
        try options.setOption(.recvAllocator, value: buffers)
    }
}

extension Wire.SocketAddress {
    /// Converts a NIO socket address; nil for a Unix domain socket.
    init?(_ address: NIOCore.SocketAddress) {
        guard let ip = IPAddress(address), let port = address.port else { return nil }
        self.init(ip: ip, port: UInt16(truncatingIfNeeded: port))
    }
}

extension IPAddress {
    /// The IP address of a NIO socket address; nil for a Unix domain socket.
    init?(_ socketAddress: NIOCore.SocketAddress) {
        // struct sockaddr_in and struct sockaddr_in6 (ip(7), ipv6(7)).
        switch socketAddress {
        case .v4(let address): self.init(bytes: withUnsafeBytes(of: address.address) { Array($0[4..<8]) })
        case .v6(let address): self.init(bytes: withUnsafeBytes(of: address.address) { Array($0[8..<24]) })
        case .unixDomainSocket: return nil
        }
    }
}
