internal import Glibc
package import NIOCore
package import NIOPosix
internal import SharedLoop
package import Wire

/// Connections to programs on this node.
package enum LocalConnection {
    /// An event loop for callers that have none.
    package static var eventLoop: any EventLoop { SharedLoop.group.next() }

    /// Connects to a local port, trying the IPv4 and IPv6 loopback addresses and then `fallback`.
    ///
    /// Many programs listen on `localhost`, which may be either loopback address. Others listen only on the machine's
    /// own address.
    package static func open(
        to port: UInt16, fallback: IPAddress? = nil, within timeout: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        open(["127.0.0.1", "::1"] + (fallback.map { ["\($0)"] } ?? []), port, timeout, eventLoop)
    }

    /// Connects to the first of these addresses that has a listener.
    private static func open(
        _ addresses: [String], _ port: UInt16, _ timeout: TimeAmount, _ eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        addresses.dropFirst().reduce(open(addresses[0], port, timeout, eventLoop)) { attempt, address in
            attempt.flatMapError { error in
                // Try the next address only if nothing listens here or there is no IPv6.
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
    /// Configures a connect timeout and backpressure: the channel reads only on demand.
    package func withBackpressure(within timeout: TimeAmount) -> ClientBootstrap {
        connectTimeout(timeout)
            .channelOption(.autoRead, value: false)
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.writeBufferWaterMark, value: .init(low: 16 << 10, high: 64 << 10))
    }
}
