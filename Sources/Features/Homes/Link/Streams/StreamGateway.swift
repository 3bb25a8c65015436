public import Exchange
internal import NIOCore
internal import NIOPosix

/// Continues the tunnels from this cluster's nodes as streams to other homes.
public enum StreamGateway {
    /// Makes `exchange` accept tunnels to apps in other homes. `multiplexer` returns nil for a home that has no link.
    public static func install(
        in exchange: Exchange, multiplexer: @escaping @Sendable (_ home: String) -> StreamMultiplexer?
    ) {
        exchange.setHomeConnector { target, eventLoop in
            guard let streams = multiplexer(target.home) else {
                return eventLoop.makeFailedFuture(PeerTunnelError.unreachable)
            }
            let socket = eventLoop.makePromise(of: Int32.self)
            streams.open(to: target.app) { socket.completeWith($0.mapError { $0 as any Error }) }
            return socket.futureResult.flatMap {
                ClientBootstrap(group: eventLoop).withBackpressure(within: HomeTunnelTarget.connectTimeout)
                    .withConnectedSocket($0)
            }
        }
    }
}
