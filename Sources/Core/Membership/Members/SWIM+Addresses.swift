import Wire

extension SWIM {
    /// Updates a member's address from the source of its own datagram. A hold time keeps multihomed members from
    /// flapping.
    mutating func learnAddress(of origin: Origin, isHello: Bool, at now: Instant, into actions: inout [Action]) {
        guard var peer = peerTable[origin.sender.node], peer.record.session == origin.sender else { return }
        guard peer.record.address != origin.source else {
            peer.lastReceivedAt = now
            return peerTable.set(peer)
        }
        let holdTime = isHello ? configuration.addressTrustTime : configuration.addressHoldTime
        if peer.state == .alive, let receivedAt = peer.lastReceivedAt, receivedAt.duration(to: now) < holdTime {
            return
        }
        peer.record.address = origin.source
        peer.lastReceivedAt = now
        peerTable.set(peer)
        schedulePeerStore(at: now)
        actions.append(.changed(peer.member, before: peer.state))
    }

    /// Adopts the address that a helper reports for a member, after several consecutive probes succeeded only
    /// indirectly. The helper has just reached the member, so our address is probably stale.
    mutating func learnAddressFromHelper(
        of node: NodeID, by helper: Origin, records: [MemberRecord], at now: Instant, into actions: inout [Action]
    ) {
        guard pathMonitor.mayHaveMoved(node), var peer = peerTable[node],
            let record = records.first(where: { $0.node == node && $0.state == .alive }),
            record.session == peer.record.session, let reported = address(in: record, from: helper),
            reported != peer.record.address
        else { return }
        peer.record.address = reported
        peer.lastReceivedAt = nil
        peerTable.set(peer)
        schedulePeerStore(at: now)
        actions.append(.changed(peer.member, before: peer.state))
    }

    /// The address of a record's node: the datagram's source if the node sent the record itself, otherwise the reported
    /// one.
    func address(in record: MemberRecord, from origin: Origin) -> SocketAddress? {
        if record.session == origin.sender { return origin.source }
        guard let reported = record.address, reported.ip.isLinkLocal else { return record.address }
        // A link-local address reported by a neighbour is on the link that we share with that neighbour.
        return SocketAddress(ip: reported.ip, port: reported.port, interface: origin.source.interface)
    }

    /// The address to keep when `record` replaces or repeats the existing entry for a peer.
    ///
    /// Gossip never overrides an address from which the same session has recently sent us a datagram.
    func preferredAddress(for record: MemberRecord, from origin: Origin, existing: Peer?, at now: Instant)
        -> SocketAddress?
    {
        let reported = address(in: record, from: origin)
        guard let existing, let old = existing.record.address else { return reported }
        if record.session == origin.sender { return existing.record.session == origin.sender ? old : reported }
        guard record.state == .alive else { return old }
        let isSameSession = existing.record.session == record.session
        if isSameSession, let receivedAt = existing.lastReceivedAt,
            receivedAt.duration(to: now) < configuration.addressTrustTime
        {
            return old
        }
        return reported ?? old
    }
}
