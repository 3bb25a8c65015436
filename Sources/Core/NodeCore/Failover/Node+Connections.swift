public import Balancing
internal import Membership
internal import VRRP
public import Wire

/// Shares the lists of long-lived client connections, and tickles those of a lost node (see `ConnectionDirectory`).
extension Node {
    /// Reports this node's long-lived connections, as `ConnectionPage.pages(of:)` returns them.
    public mutating func reportConnections(_ pages: [ConnectionPage], at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        send(connections.update(own: pages, at: now), into: &actions)
        return actions
    }

    /// Sends the key of this node's TLS session tickets, so that its clients can resume their sessions on any node.
    public mutating func reportTicketKey(_ key: [UInt8]) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        sendClientState([MessageKind.ticketKey] + key, into: &actions)
        return actions
    }

    private mutating func send(_ pages: [ConnectionPage], into actions: inout [Action]) {
        for page in pages { sendClientState([MessageKind.connections] + page.encoded, into: &actions) }
    }

    /// Sends a message to all peers that understand it, because any of them may have to take over this node's clients.
    private mutating func sendClientState(_ payload: [UInt8], into actions: inout [Action]) {
        let addresses = membershipView.presentMembers.filter(\.info.readsClientState).compactMap(\.address)
        if !addresses.isEmpty { send(payload, to: addresses.map(Destination.address), into: &actions) }
    }

    mutating func receiveConnections(_ payload: [UInt8], sender: Session, at now: Instant) {
        guard let page = try? ConnectionPage(encoded: Array(payload.dropFirst())) else {
            return ignored.increment("malformed list of connections")
        }
        connections.receive(page, from: sender.node, at: now)
    }

    mutating func reconcileConnections(at now: Instant, into actions: inout [Action]) {
        send(connections.takePagesToResend(at: now), into: &actions)
        let (monitor, sharing) = (peerMonitor, sharing)
        connections.expirePages(at: now, keeping: monitor.hasFailed)
        for round in connections.takeTickles(for: monitor.lostNodes, at: now, isOutOfRing: sharing.isOutOfAllRings) {
            let held = routers.filter { $0.vrrp.state == .active }.flatMap(\.addresses).map(\.ip)
            let tickled = round.connections.filter { held.contains($0.server.ip) }
            if !tickled.isEmpty { actions.append(.tickle(tickled, of: round.node, isRepeat: round.isRepeat)) }
        }
    }
}
