public import Wire

extension SWIM {
    /// Schedules hellos to the broadcast address, the seeds and the peers from earlier runs.
    mutating func startDiscovery(seeds: [SocketAddress], at now: Instant) {
        scheduleHellos(.broadcast, maxInterval: configuration.maxDiscoveryHelloInterval, at: now)
        for seed in seeds {
            scheduleHellos(.address(seed), maxInterval: configuration.maxDiscoveryHelloInterval, at: now)
        }
        for peer in unseenPeers {
            scheduleHellos(.peer(peer.id), maxInterval: configuration.maxDeadPeerHelloInterval, at: now)
        }
    }

    /// Resets the backoff of all hellos. Call this when nodes that could not reach or understand this node now may.
    public mutating func restartDiscovery(at now: Instant) {
        helloSchedule.resetBackoff(at: now, interval: configuration.initialHelloInterval, using: &random)
    }

    /// Schedules hellos to a dead or departed peer, indefinitely, so that a partitioned cluster eventually heals.
    mutating func scheduleReconnect(_ peer: Peer, at now: Instant) {
        if peer.state == .left {
            let later = now.advanced(by: configuration.leftPeerHelloInterval)
            helloSchedule.schedule(
                .peer(peer.node), first: later, interval: configuration.leftPeerHelloInterval,
                maxInterval: configuration.leftPeerHelloInterval)
        } else {
            scheduleHellos(.peer(peer.node), maxInterval: configuration.maxDeadPeerHelloInterval, at: now)
        }
    }

    /// Schedules hellos to `target`. The first is delayed by up to half an interval, so nodes that start together do
    /// not collide.
    private mutating func scheduleHellos(_ target: HelloSchedule.Target, maxInterval: Duration, at now: Instant) {
        let interval = configuration.initialHelloInterval
        let offset = Int64.random(in: 0...(interval / 2).wholeNanoseconds, using: &random)
        helloSchedule.schedule(
            target, first: now.advanced(by: .nanoseconds(offset)), interval: interval, maxInterval: maxInterval)
    }

    /// Sends the hellos that are due.
    mutating func sendDueHellos(at now: Instant, into actions: inout [Action]) {
        guard let due = helloSchedule.nextDeadline, due <= now else { return }
        for target in helloSchedule.takeDue(at: now, using: &random) {
            var hello = PacketBuilder(.hello, version: version(for: nil), maxSize: maxPayloadSize)
            _ = hello.add(localRecord.encoded)
            switch target {
            case .broadcast: actions.append(.broadcast(hello.bytes))
            case .address(let address):
                let isMember = peerTable.peers.contains { $0.state == .alive && $0.record.address == address }
                if !isMember { actions.append(.send(hello.bytes, to: address)) }
            case .peer(let node):
                if let address = peerTable[node]?.record.address ?? knownPeerCache[node]?.lastAddress {
                    actions.append(.send(hello.bytes, to: address))
                }
            }
        }
    }

    /// Schedules a write of the known peers. Only changes of names and addresses are rate-limited: a power cut must not
    /// undo that a peer has joined or was forgotten.
    mutating func schedulePeerStore(hasSetChanged: Bool = false, at now: Instant) {
        knownPeerCache.scheduleStore(
            at: now, delay: configuration.storeDelay,
            minInterval: hasSetChanged ? .zero : configuration.minStoreInterval)
    }

    /// Emits a `store` action if the known peers differ from the list on disk.
    mutating func storePeers(at now: Instant, into actions: inout [Action]) {
        guard let list = knownPeerCache.takeListToStore(peerTable, limit: configuration.maxMembers, at: now) else {
            return
        }
        actions.append(.store(list))
    }
}
