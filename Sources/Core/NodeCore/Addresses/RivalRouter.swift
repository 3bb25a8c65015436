public import Wire

/// A node or another device that advertises the VRID of one of this node's virtual routers with other addresses.
public struct RivalRouter: Hashable, Sendable {
    /// The sender of an advertisement.
    public enum Sender: Hashable, Sendable {
        /// A node of the cluster.
        case node(NodeID)
        /// The source address of a router that is no known member (standard mode only).
        case external(IPAddress)
    }

    /// Who advertises.
    public let sender: Sender
    /// The addresses that it advertises.
    public let addresses: [IPAddress]
    /// Since when there has been a rival.
    let since: Instant
    /// When it is forgotten unless it advertises again.
    let expiresAt: Instant
}
