internal import VRRP
public import Wire

/// Lifelines: idle TCP connections from and to the holders of floating addresses, which close when a process exits.
extension Node {
    /// Reports that an established lifeline to `node` has closed.
    public mutating func lifelineClosed(_ node: NodeID, at now: Instant) -> [Action] {
        guard !isStopped, let peer = lifelines.peers.first(where: { $0.node == node }) else { return [] }
        var actions: [Action] = []
        if routers.contains(where: { $0.holder == node }) {
            lifelines.recordDisconnect(node, at: now)
            send([MessageKind.livenessQuery], to: .address(peer.address), into: &actions)
        }
        // Unlike a takeover, this does no harm if the process lives, so it needs no confirmation.
        if peerMonitor.recordDisconnect(node, at: now) {
            divertConnections(from: node, replaysSYNs: false, into: &actions)
            reconcile(at: now, into: &actions)
        }
        return actions
    }

    /// Reports that reconnecting a just-closed lifeline was refused, so nothing listens on the peer's port.
    public mutating func lifelineRefused(_ node: NodeID, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        lifelines.recordConnectionRefused(node, at: now)
        peerMonitor.recordExit(node, at: now)
        return []
    }

    /// Reports that the peer's kernel acknowledged `Action.probeLiveness`: the machine is reachable and the process
    /// exists.
    public mutating func livenessProbeSucceeded(_ node: NodeID, at now: Instant) -> [Action] {
        for index in routers.indices where routers[index].holder == node { routers[index].vrrp.handleProbeAnswer() }
        peerMonitor.recordProbeAnswer(node)
        return []
    }

    /// Reports that `Action.probeLiveness` cannot be performed, because no lifeline to `node` is established.
    public mutating func livenessProbeUnavailable(_ node: NodeID, at now: Instant) -> [Action] {
        for index in routers.indices where routers[index].holder == node {
            routers[index].vrrp.handleProbeUnavailable()
        }
        peerMonitor.recordProbeUnavailable(node, at: now)
        return []
    }

    /// Keeps a lifeline open to every peer that holds a floating address, and to those that this node monitors.
    mutating func reconcileLifelines(into actions: inout [Action]) {
        var peers: [LifelinePeer] = membershipView.presentPeers.compactMap { member in
            guard mode == .sealed, let address = member.address, routers.contains(where: { $0.holder == member.node })
            else {
                return nil
            }
            return LifelinePeer(node: member.node, address: address)
        }
        if mode == .sealed {
            let holders = peers
            peers += peerMonitor.lifelinePeers.filter { peer in !holders.contains { $0.node == peer.node } }
        }
        guard peers != lifelines.peers else { return }
        lifelines.peers = peers
        actions.append(.setLifelines(peers))
    }

    /// Notifies the virtual routers whose holder's process has exited, so that they need not wait for the timeout.
    mutating func handleExitedHolders(at now: Instant) {
        for node in lifelines.takeExited(at: now) {
            for index in routers.indices where routers[index].holder == node {
                routers[index].vrrp.handleActiveExit(at: now)
            }
        }
    }

    /// Responds to a liveness query with an advertisement for each virtual router in which this node is Active.
    mutating func respondToLivenessQuery(from source: SocketAddress, into actions: inout [Action]) {
        guard mode == .sealed else {
            return ignored.increment("question, but this node's mode is standard")
        }
        for index in routers.indices where routers[index].vrrp.state == .active {
            send(encodeMessage(of: routers[index].vrrp.ownAdvertisement, index), to: .address(source), into: &actions)
        }
    }
}
