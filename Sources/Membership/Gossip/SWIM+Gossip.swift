import Wire

extension SWIM {
    /// There is news about a node: it rides on everything that is sent, and is sent on its own from now on.
    mutating func enqueueGossip(_ node: NodeID, at now: Instant) {
        if gossipQueue.isEmpty { nextGossip = max(nextGossip, now) }
        gossipQueue.add(node)
    }

    /// Sends the news to a few members drawn at random, if there is any and it is time.
    mutating func gossip(at now: Instant, into actions: inout [Action]) {
        guard !gossipQueue.isEmpty, nextGossip <= now else { return }
        let present = peerTable.peers.filter(\.state.isPresent)
        nextGossip = now.advanced(by: configuration.gossipInterval)
        guard !present.isEmpty else {
            // Whoever comes will be told everything anyway.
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

    /// Sends a message with as much news as fits. Somebody who is not alive here is told so first of all, because
    /// nobody else can put that right.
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

    /// One record and a head always fit.
    var maxPayloadSize: Int { max(320, configuration.maxPayloadSize) }
}
