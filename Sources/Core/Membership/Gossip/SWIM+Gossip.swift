import Wire

extension SWIM {
    /// Queues an update about `node`, to be piggybacked on outgoing messages and sent in gossip rounds.
    mutating func enqueueGossip(_ node: NodeID, at now: Instant) {
        if gossipQueue.isEmpty { nextGossipAt = max(nextGossipAt, now) }
        gossipQueue.add(node)
    }

    /// Sends the queued updates to a few random members, if a gossip round is due.
    mutating func gossip(at now: Instant, into actions: inout [Action]) {
        guard !gossipQueue.isEmpty, nextGossipAt <= now else { return }
        let present = peerTable.peers.filter(\.state.isPresent)
        nextGossipAt = now.advanced(by: configuration.gossipInterval)
        guard !present.isEmpty else {
            // A member that joins later gets a full sync anyway.
            gossipQueue = GossipQueue()
            return
        }
        for peer in present.shuffled(using: &random).prefix(configuration.gossipFanout) where !gossipQueue.isEmpty {
            send(.gossip, to: peer, into: &actions)
        }
    }

    mutating func send(_ body: Message.Body, to peer: Peer, into actions: inout [Action]) {
        guard let address = peer.record.address else { return }
        send(body, to: address, node: peer.node, into: &actions)
    }

    /// Sends a message with `leadingRecords` and as many queued updates as fit.
    ///
    /// A receiver that is not alive in our view gets its own record ahead of the queue, because only it can refute
    /// that.
    mutating func send(
        _ body: Message.Body, to address: SocketAddress, node: NodeID, leadingRecords: [MemberRecord] = [],
        into actions: inout [Action]
    ) {
        var packet = PacketBuilder(body, version: version(for: node), maxSize: maxPayloadSize)
        var included = leadingRecords.map(\.node)
        for record in leadingRecords { _ = packet.add(record.encoded) }
        if let existing = peerTable[node]?.record {
            included.append(node)
            if existing.state != .alive { _ = packet.add(existing.encoded) }
        }
        let maxTransmissions = configuration.retransmitMultiplier * SuspicionTimeout.ceilLog2(peerTable.aliveCount + 1)
        let (peerTable, localRecord) = (peerTable, localRecord)
        gossipQueue.fill(&packet, maxTransmissions: maxTransmissions) { subject in
            guard !included.contains(subject) else { return nil }
            return subject == localRecord.node ? localRecord.encoded : peerTable[subject]?.record.encoded
        }
        guard !packet.isEmpty || body != .gossip else { return }
        actions.append(.send(packet.bytes, to: address))
    }

    /// The configured payload size, raised so that a header and one record always fit.
    var maxPayloadSize: Int { max(320, configuration.maxPayloadSize) }
}
