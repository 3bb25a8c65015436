internal import Glibc
internal import NIOCore
internal import NIOPosix

/// A tunnel from a peer to this node's web server, for requests to a site that the peer lacks.
package enum SiteTunnel {
    /// Takes over a connected socket. Returns false if the caller still owns it.
    package typealias Acceptor = @Sendable (Int32) -> Bool

    /// The name in the tunnel handshake. No app can have it, so older nodes refuse it. It has no leading dot, so a
    /// drain waits for these tunnels.
    package static let name = "bramble/site"

    /// Connects through a socket pair. Unlike with a loopback port, no other process can pose as a peer.
    static func connect(to accept: Acceptor, on eventLoop: any EventLoop) -> EventLoopFuture<any Channel> {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            return eventLoop.makeFailedFuture(PeerTunnelError.refused)
        }
        guard accept(ends[1]) else {
            for end in ends { close(end) }
            return eventLoop.makeFailedFuture(PeerTunnelError.refused)
        }
        return ClientBootstrap(group: eventLoop).withBackpressure(within: .seconds(1)).withConnectedSocket(ends[0])
    }
}
