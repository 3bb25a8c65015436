internal import Glibc
package import NIOCore
package import NIOPosix
package import Wire

/// Connections to programs on this node.
package enum LocalConnection {
    /// An event loop for those who have none.
    package static var eventLoop: any EventLoop { ExchangeThreads.network.next() }

    /// Connects to a port. Many programs listen on `localhost`, which may be either of two addresses. Others listen at the
    /// machine's own address alone: `besides`.
    package static func open(
        to port: UInt16, fallback: IPAddress? = nil, within timeout: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        open(["127.0.0.1", "::1"] + (fallback.map { ["\($0)"] } ?? []), port, timeout, eventLoop)
    }

    /// Connects to the first of these places where somebody listens.
    private static func open(
        _ addresses: [String], _ port: UInt16, _ timeout: TimeAmount, _ eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        addresses.dropFirst().reduce(open(addresses[0], port, timeout, eventLoop)) { attempt, address in
            attempt.flatMapError { error in
                // Nothing there, or no IPv6.
                guard [ECONNREFUSED, EADDRNOTAVAIL, ENETUNREACH, EAFNOSUPPORT].contains((error as? IOError)?.errnoCode)
                else { return eventLoop.makeFailedFuture(error) }
                return open(address, port, timeout, eventLoop)
            }
        }
    }

    /// Connects to this address and no other.
    private static func open(
        _ ip: String, _ port: UInt16, _ timeout: TimeAmount, _ eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        do {
            return ClientBootstrap(group: eventLoop).withBackpressure(within: timeout)
                .connect(to: try NIOCore.SocketAddress(ipAddress: ip, port: Int(port)))
        } catch {
            return eventLoop.makeFailedFuture(error)
        }
    }
}

extension ClientBootstrap {
    /// For connections whose other end decides how fast things go: nothing is read before it is wanted.
    package func withBackpressure(within timeout: TimeAmount) -> ClientBootstrap {
        connectTimeout(timeout)
            .channelOption(.autoRead, value: false)
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.writeBufferWaterMark, value: .init(low: 16 << 10, high: 64 << 10))
    }
}
