public import Wire

extension SWIM {
    /// Handles a payload from a verified sender.
    ///
    /// - Parameters:
    ///   - payload: the plaintext, whose first byte is the kind (0x10…0x1F).
    ///   - source: the source address, to which responses are sent.
    ///   - sender: the session that sealed the datagram.
    ///   - now: the current time.
    public mutating func receive(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant
    ) -> [Action] {
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        if let reason = ignoreReason(forSender: sender) {
            notifyStaleSender(sender, at: source, now: now, into: &actions)
            return actions + [.ignored(reason)]
        }
        let origin = Origin(sender: sender, source: source)
        switch Message.decode(payload, versions: configuration.versions) {
        case .ignored(let reason):
            if reason == .protocolVersion { recordVersionMismatch(payload[1], of: origin, at: now) }
            actions.append(.ignored(reason))
        case .message(let message):
            handleMessage(message, from: origin, at: now, into: &actions)
        }
        return actions
    }

    /// Handles a peer that has just answered our challenge, so that its datagrams are delivered from now on.
    ///
    /// Its earlier datagrams, most likely a hello, were dropped. A full state sync makes up for them.
    public mutating func handleVerifiedPeer(_ sender: Session, from source: SocketAddress, at now: Instant) -> [Action]
    {
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        if let reason = ignoreReason(forSender: sender) {
            notifyStaleSender(sender, at: source, now: now, into: &actions)
            return actions + [.ignored(reason)]
        }
        guard !isLeaving, !isPresent(sender) else { return actions }
        syncIfAllowed(with: sender.node, at: source, now: now, into: &actions)
        return actions
    }

    /// The sender and source address of a message.
    struct Origin {
        let sender: Session
        let source: SocketAddress
    }

    /// Why all messages from `sender` must be ignored; nil if they are accepted.
    private func ignoreReason(forSender sender: Session) -> IgnoreReason? {
        guard sender.node != session.node else { return sender == session ? .ownMessage : .duplicateIdentity }
        guard let existing = peerTable[sender.node]?.record.session, sender < existing else { return nil }
        return sender.bootCounter == existing.bootCounter ? .duplicateIdentity : .olderSession
    }

    /// Tells a sender, by a one-way sync, that a newer session with its node ID is known. It may be a clone or its boot
    /// counter may have gone back, and only the sender can fix that.
    private mutating func notifyStaleSender(
        _ sender: Session, at address: SocketAddress, now: Instant, into actions: inout [Action]
    ) {
        guard !isLeaving, sender.node != session.node else { return }
        syncIfAllowed(with: sender.node, at: address, wantsReply: false, now: now, into: &actions)
    }

    /// Whether exactly this session of the node is alive or suspect.
    func isPresent(_ sender: Session) -> Bool {
        guard let record = peerTable[sender.node]?.record else { return false }
        return record.session == sender && record.state.isPresent
    }

    /// Merges a message's records, responds to its body, and syncs with the sender if it is new.
    private mutating func handleMessage(
        _ message: Message, from origin: Origin, at now: Instant, into actions: inout [Action]
    ) {
        let wasPresent = isPresent(origin.sender)
        // A link-local address is only a fallback. Another one replaces it once an ack proves both directions.
        if wasPresent, !origin.source.ip.isLinkLocal, var peer = peerTable[origin.sender.node],
            peer.record.address?.ip.isLinkLocal == true
        {
            switch message.body {
            case .hello, .ping:
                send(.ping(sequence: 0, target: peer.node), to: origin.source, node: peer.node, into: &actions)
            case .ack:
                peer.lastReceivedAt = nil
                peerTable.set(peer)
            default: break
            }
        }
        learnAddress(of: origin, isHello: message.body == .hello, at: now, into: &actions)
        for record in message.records {
            merge(record, from: origin, isFromSync: message.body.isSync, at: now, into: &actions)
        }
        respond(message, to: origin, at: now, into: &actions)
        syncOnFirstContact(origin, wasPresent: wasPresent, body: message.body, at: now, into: &actions)
    }

    /// Acts on the body of a message: answers pings and sync requests, and passes acks and nacks to their probes.
    private mutating func respond(
        _ message: Message, to origin: Origin, at now: Instant, into actions: inout [Action]
    ) {
        switch message.body {
        case .ping(let sequence, let target):
            guard target == session.node else { return actions.append(.ignored(.notForUs)) }
            let isSuspected = message.records.contains { $0.node == session.node && $0.state != .alive }
            send(
                .ack(sequence: sequence), to: origin.source, node: origin.sender.node,
                leadingRecords: isSuspected || isLeaving ? [localRecord] : [], into: &actions)
        case .ack(let sequence): handleAck(sequence, by: origin, with: message.records, at: now, into: &actions)
        case .nack(let sequence): handleNack(sequence, by: origin.sender.node, into: &actions)
        case .pingRequest(let sequence, let target, let timeoutMilliseconds):
            let request = RelayedProbe.Request(
                requester: origin.sender.node, source: origin.source, sequence: sequence,
                timeout: .milliseconds(timeoutMilliseconds))
            handlePingRequest(request, target: target, at: now, into: &actions)
        case .sync(wantsReply: true):
            sync(with: origin.sender.node, at: origin.source, wantsReply: false, into: &actions)
        case .mtuProbe(let sequence):
            send(.ack(sequence: sequence), to: origin.source, node: origin.sender.node, into: &actions)
        case .gossip, .hello, .sync(wantsReply: false): break
        }
    }

    /// Starts a full state sync with a sender that was not a present member before this message, unless one is in
    /// progress.
    private mutating func syncOnFirstContact(
        _ origin: Origin, wasPresent: Bool, body: Message.Body, at now: Instant, into actions: inout [Action]
    ) {
        guard !isLeaving, !wasPresent, body != .sync(wantsReply: true) else { return }
        if body.isSync && isPresent(origin.sender) { return }
        let peer = peerTable[origin.sender.node]
        // A member that left may keep sending. A forgotten one does not know that it was removed, and must be told.
        if let peer, peer.state == .left, !peer.isForgotten, peer.record.session == origin.sender { return }
        syncIfAllowed(with: origin.sender.node, at: origin.source, now: now, into: &actions)
    }

    /// Starts a full state sync with a node, if the rate limiter allows it.
    private mutating func syncIfAllowed(
        with node: NodeID, at address: SocketAddress, wantsReply: Bool = true, now: Instant,
        into actions: inout [Action]
    ) {
        let records = peerTable.peers.count + 1
        guard syncRateLimiter.allowsSync(with: node, records: records, at: now, configuration) else { return }
        syncRateLimiter.recordSync(with: node, at: now, configuration)
        // Use the lowest protocol version: our record of the node may be from an earlier session that ran newer
        // software.
        sync(
            with: node, at: address, wantsReply: wantsReply, version: configuration.versions.lowerBound, into: &actions)
    }
}
