public import Membership
public import Wire

/// What people ask on one node of another.
extension Node {
    /// Counts a member that is gone for good as one no more, here and on every other node.
    /// - Returns: nil when no such member is known, or it is there.
    public mutating func forget(_ node: NodeID, at now: Instant) -> [Action]? {
        guard !isStopped, let swimActions = membership.forget(node, at: now) else { return nil }
        var actions: [Action] = []
        perform(swimActions, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// The peers of earlier runs that have not been heard of since: they are on no list, but may lack the newest key.
    public var unseenPeers: [KnownPeer] { membership.unseenPeers }

    /// The sending of a command; nil when no member that can be reached has that ID.
    mutating func sendCommand(_ command: NodeCommand, to node: NodeID) -> [Action]? {
        guard !isStopped else { return [] }
        guard let address = presentAddress(of: node) else { return nil }
        var actions: [Action] = []
        for _ in 0..<3 { send(command.encoded, to: .address(address), into: &actions) }
        return actions
    }

    /// Where the member with this ID is; nil if none that can be reached has it.
    func presentAddress(of node: NodeID) -> SocketAddress? {
        membership.members.first { $0.id == node && $0.state.isPresent }?.address
    }
}
