internal import VRRP
public import Wire

extension Node {
    /// The lifeline to this node, which had been established, has ended.
    public mutating func lifelineClosed(_ node: NodeID, at now: Instant) -> [Action] {
        guard !isStopped, let peer = lifelines.peers.first(where: { $0.node == node }) else { return [] }
        var actions: [Action] = []
        lifelines.recordDisconnect(node, at: now)
        send([MessageKind.livenessQuery], to: .address(peer.address), into: &actions)
        return actions
    }

    /// The attempt to make anew a lifeline that has just ended was refused: nobody listens there.
    public mutating func lifelineRefused(_ node: NodeID, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        lifelines.recordConnectionRefused(node, at: now)
        return []
    }

    /// The kernel at the other end of the lifeline to this node has acknowledged what was sent there after
    /// `askForSignOfLife`: the machine runs, is reached, and the process is there.
    public mutating func livenessProbeSucceeded(_ node: NodeID, at now: Instant) -> [Action] {
        for index in routers.indices where routers[index].holder == node { routers[index].vrrp.handleProbeAnswer() }
        return []
    }

    /// There is no established lifeline to this node by which `askForSignOfLife` could be carried out.
    public mutating func livenessProbeUnavailable(_ node: NodeID, at now: Instant) -> [Action] {
        for index in routers.indices where routers[index].holder == node {
            routers[index].vrrp.handleProbeUnavailable()
        }
        return []
    }

    /// Whoever holds something is to be watched.
    mutating func reconcileLifelines(into actions: inout [Action]) {
        guard configuration.mode == .sealed else { return }
        let peers: [LifelinePeer] = membershipView.presentPeers.compactMap { member in
            guard let address = member.address, routers.contains(where: { $0.holder == member.node }) else {
                return nil
            }
            return LifelinePeer(node: member.node, address: address)
        }
        guard peers != lifelines.peers else { return }
        lifelines.peers = peers
        actions.append(.setLifelines(peers))
    }

    /// The virtual routers of those whose processes have ended need not wait.
    mutating func handleExitedHolders(at now: Instant) {
        for node in lifelines.takeExited(at: now) {
            for index in routers.indices where routers[index].holder == node {
                routers[index].vrrp.handleActiveExit(at: now)
            }
        }
    }

    /// A member asks whether this node lives.
    mutating func respondToLivenessQuery(from source: SocketAddress, into actions: inout [Action]) {
        guard configuration.mode == .sealed else {
            return ignored.increment("question, but this node's mode is standard")
        }
        for router in routers where router.vrrp.state == .active {
            send(Self.message(of: router.vrrp.ownAdvertisement), to: .address(source), into: &actions)
        }
    }
}
