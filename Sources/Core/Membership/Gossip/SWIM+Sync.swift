import Wire

extension SWIM {
    /// Starts a full state sync with a random member if one is due. This anti-entropy step repairs lost gossip.
    mutating func syncIfDue(at now: Instant, into actions: inout [Action]) {
        guard nextSyncAt <= now else { return }
        let thousandths = Int.random(in: 750...1250, using: &random)
        nextSyncAt = now.advanced(by: configuration.syncInterval * thousandths / 1000)
        let alive = peerTable.peers.filter { $0.state == .alive }
        guard let peer = alive.randomElement(using: &random), let address = peer.record.address else { return }
        sync(with: peer.node, at: address, wantsReply: true, into: &actions)
    }

    /// Sends the full membership state, in as many datagrams as needed.
    ///
    /// Each datagram starts with the local record and is usable on its own. With `wantsReply`, the last one requests
    /// the receiver's state.
    mutating func sync(
        with node: NodeID, at address: SocketAddress, wantsReply: Bool, version: UInt8? = nil,
        into actions: inout [Action]
    ) {
        // The receiver's own record goes first.
        let peers = peerTable.peers.filter { $0.node == node } + peerTable.peers.filter { $0.node != node }
        let version = version ?? self.version(for: node)
        let chunks = chunks(of: peers.map(\.record.encoded), version: version)
        for (index, chunk) in chunks.enumerated() {
            let isLast = index == chunks.count - 1
            var packet = PacketBuilder(
                .sync(wantsReply: wantsReply && isLast), version: version, maxSize: maxPayloadSize)
            for record in chunk { _ = packet.add(record) }
            actions.append(.send(packet.bytes, to: address))
        }
    }

    /// Splits `records` into datagram-sized chunks, each of which starts with the local record.
    private func chunks(of records: [[UInt8]], version: UInt8) -> [[[UInt8]]] {
        var chunks: [[[UInt8]]] = []
        var packet = PacketBuilder(.sync(wantsReply: false), version: version, maxSize: maxPayloadSize)
        var chunk = [localRecord.encoded]
        _ = packet.add(localRecord.encoded)
        for record in records {
            if !packet.add(record) {
                chunks.append(chunk)
                packet = PacketBuilder(.sync(wantsReply: false), version: version, maxSize: maxPayloadSize)
                chunk = [localRecord.encoded]
                _ = packet.add(localRecord.encoded)
                _ = packet.add(record)
            }
            chunk.append(record)
        }
        return chunks + [chunk]
    }
}
