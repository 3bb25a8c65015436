public import Wire

/// The TCP port of a node's exchange, which is derived from its gossip port.
public enum ReleasePort {
    /// Returns the port that follows the gossip port.
    public static func after(_ gossip: UInt16) -> UInt16 { gossip == .max ? 1 : gossip + 1 }

    /// Returns the address of a node's exchange, given its gossip address.
    public static func address(_ gossip: SocketAddress) -> SocketAddress {
        var endpoint = gossip
        endpoint.port = after(gossip.port)
        return endpoint
    }
}
