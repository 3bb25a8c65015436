/// A fault in the network path between this node and a running member.
public enum PathFault: Sendable, Hashable, CaseIterable {
    /// Outbound failure: we receive the member's datagrams, but it does not receive ours.
    case outboundBlocked
    /// Inbound failure: other members reach the member, but we receive nothing from it.
    case inboundBlocked
    /// The path MTU is too small: small datagrams reach the member, large ones do not.
    case mtuTooSmall
}
