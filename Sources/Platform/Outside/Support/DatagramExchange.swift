internal import NIOCore
internal import NIOPosix
internal import SharedLoop
package import Wire

/// Sends a request over UDP and IPv4 until a server answers it.
package struct DatagramExchange: Sendable {
    /// The request.
    var request: [UInt8]
    /// The server. Datagrams from other hosts are ignored.
    var server: Wire.SocketAddress
    /// A multicast group that gets the request too.
    var group: Wire.SocketAddress?
    /// The local address to send from; nil for any.
    var source: IPAddress?
    var retransmissionInterval: Duration
    var timeout: Duration

    package init(
        request: [UInt8], server: Wire.SocketAddress, group: Wire.SocketAddress? = nil, source: IPAddress? = nil,
        retransmissionInterval: Duration, timeout: Duration
    ) {
        (self.request, self.server, self.group, self.source) = (request, server, group, source)
        (self.retransmissionInterval, self.timeout) = (retransmissionInterval, timeout)
    }

    /// Returns the first value that `parse` makes of a datagram; nil if there is none in time, or the socket fails.
    package func run<Value: Sendable>(_ parse: @escaping @Sendable ([UInt8]) -> Value?) async -> Value? {
        try? await Timeout.run(timeout) { try await exchange(on: SharedLoop.group, parse) }.get()
    }

    private func exchange<Value: Sendable>(
        on threads: any EventLoopGroup, _ parse: @escaping @Sendable ([UInt8]) -> Value?
    ) async throws -> Value {
        typealias Datagram = AddressedEnvelope<ByteBuffer>
        let datagrams = try [server, group].compactMap { $0 }.map {
            Datagram(
                remoteAddress: try NIOCore.SocketAddress(ipAddress: $0.ip.description, port: Int($0.port)),
                data: ByteBuffer(bytes: request))
        }
        let local = try NIOCore.SocketAddress(ipAddress: (source ?? .v4(0)).description, port: 0)
        let socket = try await DatagramBootstrap(group: threads).bind(to: local) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<Datagram, Datagram>(wrappingChannelSynchronously: channel)
            }
        }
        let channel = socket.channel
        let retransmission = channel.eventLoop.scheduleRepeatedTask(
            initialDelay: .zero, delay: TimeAmount(retransmissionInterval)
        ) { _ in
            for datagram in datagrams { channel.writeAndFlush(datagram, promise: nil) }
        }
        defer { retransmission.cancel() }
        return try await socket.executeThenClose { inbound, _ in
            for try await received in inbound where received.remoteAddress.ipAddress == server.ip.description {
                if let value = parse(Array(received.data.readableBytesView)) { return value }
            }
            throw Timeout.Expired()
        }
    }
}
