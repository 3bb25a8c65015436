public import Wire

/// The machine to probe with a TCP connection attempt.
public enum TCPProbeTarget: Hashable, Sendable {
    /// A dead member.
    case member(LifelinePeer)
    /// The default gateway, which shows whether the network is reachable at all.
    case gateway
    /// The non-member that uses the leased address, which may be a node with another key.
    case conflictingHost(IPAddress)
}
