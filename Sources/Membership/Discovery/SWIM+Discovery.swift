public import Wire

extension SWIM {
    /// Calls everybody on the network, the configured addresses and the peers of earlier runs.
    mutating func startDiscovery(seeds: [SocketAddress], at now: Instant) {
        scheduleHellos(.broadcast, maxInterval: configuration.maxDiscoveryHelloInterval, at: now)
        for seed in seeds {
            scheduleHellos(.address(seed), maxInterval: configuration.maxDiscoveryHelloInterval, at: now)
        }
        for peer in unseenPeers {
            scheduleHellos(.peer(peer.id), maxInterval: configuration.maxDeadPeerHelloInterval, at: now)
        }
    }

    /// Calls everybody as at the start, on the network, at configured addresses and where lost peers were: those who
    /// could not understand this node, or not reach it, may now.
    public mutating func restartDiscovery(at now: Instant) {
        helloSchedule.resetBackoff(at: now, interval: configuration.initialHelloInterval, using: &random)
    }

    /// Calls somebody who is no living member any more, for ever: a split cluster heals some day.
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

    /// The first call goes out at once, give or take half a pause, so that nodes that start together do not collide.
    private mutating func scheduleHellos(_ target: HelloSchedule.Target, maxInterval: Duration, at now: Instant) {
        let interval = configuration.initialHelloInterval
        let offset = Int64.random(in: 0...(interval / 2).wholeNanoseconds, using: &random)
        helloSchedule.schedule(
            target, first: now.advanced(by: .nanoseconds(offset)), interval: interval, maxInterval: maxInterval)
    }

    /// Sends the calls whose time has come.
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

    /// The set of peers, or a name or address among them, has changed.
    mutating func schedulePeerStore(at now: Instant) {
        knownPeerCache.scheduleStore(
            at: now, delay: configuration.storeDelay, minInterval: configuration.minStoreInterval)
    }

    /// Hands the known peers out to be stored, if they differ from what is stored.
    mutating func storePeers(at now: Instant, into actions: inout [Action]) {
        guard let list = knownPeerCache.takeListToStore(peerTable, limit: configuration.maxMembers, at: now) else {
            return
        }
        actions.append(.store(list))
    }
}
