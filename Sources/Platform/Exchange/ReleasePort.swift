public import Wire

/// The TCP port on which a node's ``Exchange`` transfers releases and accepts tunnels: its gossip port plus one.
public enum ReleasePort {
    /// Returns the port that follows the gossip port.
    public static func forGossipPort(_ port: UInt16) -> UInt16 { port == .max ? 1 : port + 1 }

    /// Returns the address of a node's exchange, given its gossip address.
    public static func address(forGossip gossip: SocketAddress) -> SocketAddress {
        var endpoint = gossip
        endpoint.port = forGossipPort(gossip.port)
        return endpoint
    }
}
