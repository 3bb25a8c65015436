import Balancing

/// Stands in for the kernel's forwarding of connections, and records what the node has asked of it.
struct ConnectionForwarder: Sendable {
    var plan: SharePlan?
    /// The connections that this host has sent tickle ACKs for.
    var tickled: [ClientConnection] = []
    /// The peers whose SYNs this host has replayed while its plan still forwarded SYNs to them.
    private(set) var rescuedPeers: [ShareAddress] = []

    mutating func replaySYNs(of peer: ShareAddress) {
        if plan?.members.contains(where: { $0.address == peer && $0.weight > 0 }) == true { rescuedPeers.append(peer) }
    }
}
