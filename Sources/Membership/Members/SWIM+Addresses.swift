import Wire

extension SWIM {
    /// Believes a living member's own datagrams about where it is, but does not follow one with two addresses to and fro.
    mutating func learnAddress(of origin: Origin, isHello: Bool, at now: Instant, into actions: inout [Action]) {
        guard var peer = peerTable[origin.sender.node], peer.record.session == origin.sender else { return }
        guard peer.record.address != origin.source else {
            peer.lastHeardAt = now
            return peerTable.set(peer)
        }
        let hold = isHello ? configuration.addressTrustTime : configuration.addressHoldTime
        if peer.state == .alive, let heard = peer.lastHeardAt, heard.duration(to: now) < hold { return }
        peer.record.address = origin.source
        peer.lastHeardAt = now
        peerTable.set(peer)
        schedulePeerStore(at: now)
        actions.append(.changed(peer.member, before: peer.state))
    }

    /// A member answered us through a helper alone, several times in a row: it lives, and is not where we think. The helper
    /// has just heard it, and says where.
    mutating func learnAddressFromHelper(
        to node: NodeID, by helper: Origin, _ records: [MemberRecord], at now: Instant, into actions: inout [Action]
    ) {
        guard pathMonitor.mayHaveMoved(node), var peer = peerTable[node],
            let record = records.first(where: { $0.node == node && $0.state == .alive }),
            record.session == peer.record.session, let reported = address(in: record, from: helper),
            reported != peer.record.address
        else { return }
        peer.record.address = reported
        peer.lastHeardAt = nil
        peerTable.set(peer)
        schedulePeerStore(at: now)
        actions.append(.changed(peer.member, before: peer.state))
    }

    /// Where a record's node is: seen first-hand if it speaks itself, else what the teller says.
    func address(in record: MemberRecord, from origin: Origin) -> SocketAddress? {
        if record.session == origin.sender { return origin.source }
        guard let reported = record.address, reported.ip.isLinkLocal else { return record.address }
        // A link-local address that a neighbour knows is on the link that we share with the neighbour.
        return SocketAddress(ip: reported.ip, port: reported.port, interface: origin.source.interface)
    }

    /// The address to keep when `record` replaces or restates what is held about a peer.
    ///
    /// Hearsay never outweighs an address that this run of the peer was heard from here recently.
    func preferredAddress(for record: MemberRecord, from origin: Origin, existing: Peer?, at now: Instant)
        -> SocketAddress?
    {
        let reported = address(in: record, from: origin)
        guard let existing, let old = existing.record.address else { return reported }
        if record.session == origin.sender { return existing.record.session == origin.sender ? old : reported }
        guard record.state == .alive else { return old }
        let isSameSession = existing.record.session == record.session
        if isSameSession, let heard = existing.lastHeardAt, heard.duration(to: now) < configuration.addressTrustTime {
            return old
        }
        return reported ?? old
    }
}
