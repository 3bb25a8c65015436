internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Wire

/// Opens the server's listening sockets.
enum Listener {
    typealias ChannelInitializer = @Sendable (any Channel) -> EventLoopFuture<Void>
    private typealias BootstrapFactory = @Sendable () -> ServerBootstrap

    /// Listens on the configured addresses, on all of them or on none.
    ///
    /// A listed address need not be there: a floating address is here today and elsewhere tomorrow, and the server must
    /// listen before it comes. So that the node itself can always ask, loopback is heard too.
    static func bind(
        _ configuration: HTTPServer.Configuration, port: UInt16? = nil, on group: MultiThreadedEventLoopGroup,
        exhaustionMonitor: DescriptorExhaustionMonitor? = nil, initializer: @escaping ChannelInitializer
    ) async throws(BindError) -> [any Channel] {
        let wantedPort = port ?? configuration.port
        // A new one for each socket: options that are set on one stay with it.
        let bootstrap: BootstrapFactory = {
            Self.makeBootstrap(group, backlog: configuration.backlog, exhaustionMonitor, initializer)
        }
        guard !configuration.addresses.isEmpty else {
            return [try await bindWildcard(bootstrap, port: wantedPort)]
        }
        let addresses = includingLoopback(configuration.addresses)
        for _ in 0..<10 where wantedPort == 0 {
            // The system chooses a port that is free at the first address. At the others, somebody may have it.
            do throws(BindError) { return try await bind(bootstrap, to: addresses, port: 0) } catch {
                guard case .portInUse = error else { throw error }
            }
        }
        return try await bind(bootstrap, to: addresses, port: wantedPort)
    }

    /// Listens on all of these addresses, or on none.
    private static func bind(
        _ bootstrap: BootstrapFactory, to addresses: [IPAddress], port wantedPort: UInt16
    ) async throws(BindError) -> [any Channel] {
        var channels: [any Channel] = []
        for ip in addresses {
            // With port 0, all addresses get the port that the first one got.
            let port = channels.first?.localAddress?.port.flatMap(UInt16.init(exactly:)) ?? wantedPort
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

    /// The addresses listed, and 127.0.0.1 if nothing among them reaches the node by loopback.
    private static func includingLoopback(_ listed: [IPAddress]) -> [IPAddress] {
        let hasLoopback = listed.contains { ip in
            switch ip {
            case .v4(let number): number == 0 || number >> 24 == 127
            case .v6: ip == .v6(0, 0) || ip == .v6(0, 1)
            }
        }
        return hasLoopback ? listed : listed + [.v4(0x7F00_0001)]
    }

    /// All addresses of both families by one socket; those of IPv4 where the system has no IPv6.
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
        // Listens on an address that this machine does not have, or not yet (ip(7), ipv6(7)).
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
                // Where the program may, it answers at addresses that another node holds, too.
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
            // Connections inherit it: set for each, it would cost a system call.
            .serverChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                do { try setChildOptions(channel) } catch { return channel.eventLoop.makeFailedFuture(error) }
                return initializer(channel)
            }
    }

    /// What the bootstrap could set as well, but with a promise for each option of each connection.
    private static func setChildOptions(_ channel: any Channel) throws {
        guard let options = channel.syncOptions else { return }
        // The connection itself decides when to read.
        try options.setOption(.autoRead, value: false)
        try options.setOption(.maxMessagesPerRead, value: 1)
        try options.setOption(.allowRemoteHalfClosure, value: true)
        try options.setOption(.writeBufferWaterMark, value: .init(low: 16 << 10, high: 64 << 10))
        let buffers = AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 16 << 10)
        try options.setOption(.recvAllocator, value: buffers)
    }
}

extension Wire.SocketAddress {
    /// An address of NIO's.
    init?(_ address: NIOCore.SocketAddress) {
        guard let ip = IPAddress(address), let port = address.port else { return nil }
        self.init(ip: ip, port: UInt16(truncatingIfNeeded: port))
    }
}

extension IPAddress {
    /// The address of one end of a connection; nil if it has none, as a Unix socket.
    init?(_ socketAddress: NIOCore.SocketAddress) {
        // struct sockaddr_in and struct sockaddr_in6 (ip(7), ipv6(7)).
        switch socketAddress {
        case .v4(let address): self.init(bytes: withUnsafeBytes(of: address.address) { Array($0[4..<8]) })
        case .v6(let address): self.init(bytes: withUnsafeBytes(of: address.address) { Array($0[8..<24]) })
        case .unixDomainSocket: return nil
        }
    }
}
