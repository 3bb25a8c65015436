package import NIOCore

/// An app in a linked home, as the target of a tunnel to the node that has the links.
package struct HomeTunnelTarget: Hashable, Sendable {
    /// Connects to a target. The channel reads only on demand, and a failure is a ``PeerTunnelError``.
    package typealias Connector = @Sendable (HomeTunnelTarget, any EventLoop) -> EventLoopFuture<any Channel>

    /// The least time that connecting may take, because the other home may be far away.
    package static let connectTimeout = TimeAmount.seconds(5)

    package let home: String
    package let app: String

    package init(home: String, app: String) { (self.home, self.app) = (home, app) }

    /// Parses ``name``; nil for the name of a local app.
    init?(name: String) {
        let parts = name.split(separator: "@")
        guard parts.count == 2 else { return nil }
        self.init(home: String(parts[1]), app: String(parts[0]))
    }

    /// The name in the tunnel handshake. No app has such a name, so older nodes refuse it.
    package var name: String { "\(app)@\(home)" }
}
