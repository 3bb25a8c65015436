public import Membership
public import Wire

/// Operator commands that target another node.
extension Node {
    /// Removes a permanently departed member from the member list of every node.
    /// - Returns: Nil if the member is unknown or still present.
    public mutating func forget(_ node: NodeID, at now: Instant) -> [Action]? {
        guard !isStopped, let swimActions = membership.forget(node, at: now) else { return nil }
        var actions: [Action] = []
        perform(swimActions, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Stored peers that have not been seen since startup. They are not in the member list, but may lack the newest
    /// key.
    public var unseenPeers: [KnownPeer] { membership.unseenPeers }

    /// Sends a command three times, in case of packet loss. Returns nil if the member is not present.
    mutating func sendCommand(_ command: NodeCommand, to node: NodeID) -> [Action]? {
        guard !isStopped else { return [] }
        guard let address = presentAddress(of: node) else { return nil }
        var actions: [Action] = []
        for _ in 0..<3 { send(command.encoded, to: .address(address), into: &actions) }
        return actions
    }

    /// The gossip address of a member; nil unless it is alive or suspect.
    func presentAddress(of node: NodeID) -> SocketAddress? {
        membership.members.first { $0.id == node && $0.state.isPresent }?.address
    }
}
