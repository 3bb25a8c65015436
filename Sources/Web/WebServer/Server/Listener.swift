internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Accepts connections on one port, at all configured addresses. It can switch between HTTP and HTTPS while it is open.
final class Listener: Sendable {
    /// What all listeners of a server have in common.
    struct Context: Sendable {
        let addresses: [IPAddress]
        let backlog: Int32
        let group: MultiThreadedEventLoopGroup
        let exhaustionMonitor: DescriptorExhaustionMonitor
        /// Adds the handlers to an accepted connection, on its event loop.
        let addHandlers: @Sendable (any Channel, _ usesTLS: Bool) throws -> Void
    }

    /// The sockets of this process's open listeners.
    private static let registry = Mutex<[ObjectIdentifier: [ListeningSocket]]>([:])

    /// The bound addresses.
    let addresses: [Wire.SocketAddress]
    private let channels = Mutex<[any Channel]>([])
    private let tlsFlag: Atomic<Bool>

    private init(addresses: [Wire.SocketAddress], usesTLS: Bool) {
        self.addresses = addresses
        tlsFlag = Atomic(usesTLS)
    }

    var port: UInt16 { addresses.first?.port ?? 0 }

    /// Whether the connections accepted from now on start with a TLS handshake.
    var usesTLS: Bool {
        get { tlsFlag.load(ordering: .relaxed) }
        set { tlsFlag.store(newValue, ordering: .relaxed) }
    }

    /// The sockets on which a server of this process listens on `port`.
    static func openSockets(on port: UInt16) -> [ListeningSocket] {
        registry.withLock { $0.values.joined().filter { $0.address.port == port } }
    }

    /// Binds `port` at all addresses, or at none if one fails, and starts accepting.
    static func open(port: UInt16, usesTLS: Bool, _ context: Context) async throws(BindError) -> Listener {
        let sockets = try ListeningSocket.open(context.addresses, port: port)
        let listener = Listener(addresses: sockets.map(\.address), usesTLS: usesTLS)
        registry.withLock { $0[ObjectIdentifier(listener)] = sockets }
        for (index, socket) in sockets.enumerated() {
            do {
                let channel = try await listener.makeBootstrap(context).withBoundSocket(socket.descriptor).get()
                // NIO has called `listen` again, with its default backlog.
                socket.setBacklog(context.backlog)
                listener.channels.withLock { $0.append(channel) }
            } catch {
                for unused in sockets[(index + 1)...] { unused.close() }
                await listener.close()
                throw BindError(error, at: socket.address)
            }
        }
        return listener
    }

    /// Stops accepting. The accepted connections stay open.
    func close() async {
        let opened = channels.withLock { channels in
            defer { channels = [] }
            return channels
        }
        for channel in opened { try? await channel.close() }
        Self.registry.withLock { $0[ObjectIdentifier(self)] = nil }
    }

    private func makeBootstrap(_ context: Context) -> ServerBootstrap {
        ServerBootstrap(group: context.group)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptErrorHandler(context.exhaustionMonitor))
                }
            }
            .serverChannelOption(.maxMessagesPerRead, value: 64)
            .childChannelInitializer { [addHandlers = context.addHandlers] channel in
                channel.eventLoop.makeCompletedFuture {
                    try Self.setChildOptions(channel)
                    try addHandlers(channel, self.usesTLS)
                }
            }
    }

    /// Sets a connection's options synchronously. `childChannelOption` would allocate a promise for each one.
    static func setChildOptions(_ channel: any Channel) throws {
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

extension IPAddress {
    /// The IP address of a NIO socket address; nil for a Unix domain socket.
    init?(_ socketAddress: NIOCore.SocketAddress) {
        // struct sockaddr_in and struct sockaddr_in6 (ip(7), ipv6(7)).
        switch socketAddress {
        case .v4(let v4):
            self = withUnsafeBytes(of: v4.address) {
                .v4(UInt32(bigEndian: $0.loadUnaligned(fromByteOffset: 4, as: UInt32.self)))
            }
        case .v6(let v6):
            let (high, low) = withUnsafeBytes(of: v6.address) {
                $0.loadUnaligned(fromByteOffset: 8, as: (UInt64, UInt64).self)
            }
            self = .v6(UInt64(bigEndian: high), UInt64(bigEndian: low))
        case .unixDomainSocket: return nil
        }
    }
}
