public import Wire

/// The value that decides between two Active nodes of equal priority: the higher one wins (RFC 9568 §6.4.3).
///
/// In plain VRRP it is the sender's primary address. In sealed datagrams it is the node ID, which survives address
/// changes.
public struct TieBreaker: Hashable, Comparable, Sendable {
    private let high: UInt64
    private let low: UInt64

    /// Creates the RFC's tie-breaker from an advertisement's source address.
    public init(_ address: IPAddress) {
        switch address {
        case .v4(let value): (high, low) = (0, UInt64(value))
        case .v6(let first, let second): (high, low) = (first, second)
        }
    }

    /// Creates the tie-breaker for sealed advertisements.
    public init(_ node: NodeID) { (high, low) = (node.high, node.low) }

    /// Whether `right` wins against `left`.
    public static func < (left: TieBreaker, right: TieBreaker) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }
}
