public import Wire

/// The TCP port of each node at which the others get releases.
public enum ReleasePort {
    /// The port after that of gossip.
    public static func after(_ gossip: UInt16) -> UInt16 { gossip == .max ? 1 : gossip + 1 }

    /// The way to a node's releases, from where its gossip comes from.
    public static func address(_ gossip: SocketAddress) -> SocketAddress {
        var endpoint = gossip
        endpoint.port = after(gossip.port)
        return endpoint
    }
}
