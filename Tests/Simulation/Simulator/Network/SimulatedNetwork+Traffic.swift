import Wire

extension SimulatedNetwork {
    /// Performs the actions that a host's logic returned.
    mutating func perform(_ actions: [HostAction], on id: HostID) {
        for action in actions {
            switch action {
            case .send(let bytes, let destination): send(bytes, from: id, to: destination)
            case .broadcast(let bytes) where carriesBroadcasts:
                for other in hosts where other != id { send(bytes, from: id, to: address(of: other)) }
            case .broadcast: break
            case .claim(let address): claim(address, on: id)
            case .announce(let address): announce(address, from: id)
            case .release(let address):
                removeAddress(address, from: id)
                addTrace("\(id) releases \(address)")
            case .setLifelines(let addresses): setLifelines(addresses, on: id)
            case .probeLiveness(let address): probeLiveness(address, of: id)
            case .probeTCP(let address): probeTCP(at: address, of: id)
            case .fetch(let name, let addresses): fetch(name, from: addresses, on: id)
            case .store(let key, let bytes): machines[id.index].disk[key] = bytes
            case .trace(let text): addTrace("\(id) \(text)")
            }
        }
    }

    /// Removes an address from a host, and the host's own neighbour entry for it.
    mutating func removeAddress(_ address: IPAddress, from id: HostID) {
        hasChanged = true
        machines[id.index].leases[address] = nil
        if machines[id.index].neighbours[address] == id { machines[id.index].neighbours[address] = nil }
    }

    /// Injects a datagram from a sender without the cluster key, with a spoofed `source`.
    mutating func forge(_ bytes: [UInt8], from source: SocketAddress, to target: HostID) {
        let content = Frame.Content.datagram(bytes, from: source, forged: true)
        queue.schedule(Frame(content: content, from: target, to: target), at: now)
    }

    /// Hands a due frame to the receiver's kernel or process, or drops it.
    mutating func handleArrival(_ frame: Frame) {
        if case .unclogged = frame.content { return unclog(frame.from, frame.to) }
        // A transfer completes even on a cut link: the receiver is told that it failed.
        let isTransfer = if case .fetchCompleted = frame.content { true } else { false }
        guard isTransfer || frame.from == frame.to || leaveLink(frame) else { return }
        switch machines[frame.to.index].state {
        case .off: counters.undeliverable += 1
        case .dead: if !handleAnnouncement(frame) { counters.undeliverable += 1 }
        case .hung: if !handleAnnouncement(frame) { bufferInSocket(frame) }
        case .running: if !handleAnnouncement(frame) { deliver(frame) }
        }
    }

    /// Passes a frame to the running process.
    mutating func deliver(_ frame: Frame) {
        if case .lifelineClosed = frame.content { return handleLifelineClosed(frame) }
        if case .connectionRefused = frame.content {
            let address = address(of: frame.from)
            return withHost(frame.to) { host, now in host.lifelineRefused(address, at: now) }
        }
        if case .livenessReply = frame.content {
            let address = address(of: frame.from)
            return withHost(frame.to) { host, now in host.livenessProbeSucceeded(address, at: now) }
        }
        if case .fetchCompleted(let name) = frame.content { return completeFetch(name, from: frame.from, on: frame.to) }
        if case .tcpProbeCompleted(let address, let result) = frame.content {
            return withHost(frame.to) { host, now in host.tcpProbeCompleted(address, result, at: now) }
        }
        guard case .datagram(let bytes, let source, let forged) = frame.content else { return }
        counters.delivered += 1
        guard forged else {
            withHost(frame.to) { host, now in host.receive(bytes, from: source, at: now) }
            return
        }
        counters.forged += 1
        let before = programs[frame.to.index]?.fingerprint
        var onlyReplied = true
        withHost(frame.to) { host, now in
            let actions = host.receive(bytes, from: source, at: now)
            onlyReplied = actions.allSatisfy(\.isSafeForUnsealedInput)
            return actions
        }
        let changed = !onlyReplied || before != programs[frame.to.index]?.fingerprint
        forgeries.append(Forgery(to: frame.to, at: now, changedState: changed))
        addTrace("\(frame.to) gets \(bytes.count) forged bytes\(changed ? ", and changes" : "")")
    }

    // MARK: - Sending

    private mutating func send(_ bytes: [UInt8], from id: HostID, to destination: SocketAddress) {
        guard let target = host(at: destination) else {
            counters.undeliverable += 1
            return
        }
        if capturedDatagrams.count == 256 { capturedDatagrams.removeFirst(64) }
        capturedDatagrams.append((bytes, id, target))
        counters.sentBytes += bytes.count
        transmit(Frame(content: .datagram(bytes, from: address(of: id), forged: false), from: id, to: target))
    }

    private mutating func announce(_ address: IPAddress, from id: HostID) {
        addTrace("\(id) announces \(address)")
        setNeighbour(id, to: id, for: address)
        for other in hosts where other != id {
            transmit(Frame(content: .announcement(address), from: id, to: other))
        }
    }

    private mutating func claim(_ address: IPAddress, on id: HostID) {
        if machines[id.index].leases[address] == nil {
            addTrace("\(id) claims \(address)")
            hasChanged = true
        }
        machines[id.index].leases[address] = now.advanced(by: lease)
    }

    /// Sends a frame over its link, and applies cuts, loss, reordering, duplication and replay.
    private mutating func transmit(_ frame: Frame) {
        let link = topology.linkIndex(frame.from, frame.to)
        let conditions = topology[frame.from, frame.to]
        links[link].sent += 1
        counters.sent += 1
        var frame = frame
        frame.sequence = links[link].sent
        guard topology.isOpen(frame.from, frame.to) else { return recordCutFrame(frame) }
        if drawChance(conditions.loss) {
            counters.lost += 1
            return
        }
        let isHeldBack = drawChance(conditions.reordering)
        if isHeldBack { counters.heldBack += 1 }
        schedule(frame, conditions, extraDelay: isHeldBack ? conditions.reorderDelay : .zero)
        if drawChance(conditions.duplication) {
            frame.isDuplicate = true
            schedule(frame, conditions, extraDelay: .zero)
        }
        // Only datagrams are replayed. A switch doesn't repeat an announcement seconds later, and an attacker who can
        // forge announcements needs no recorded ones.
        if case .datagram = frame.content, drawChance(conditions.replay) {
            frame.isReplay = true
            schedule(frame, conditions, extraDelay: randomDuration(upTo: conditions.replayDelay))
        }
    }

    private mutating func schedule(_ frame: Frame, _ conditions: LinkConditions, extraDelay: Duration) {
        let link = topology.linkIndex(frame.from, frame.to)
        // A frame that an attacker holds for replay doesn't count against the link's capacity.
        guard frame.isReplay || links[link].inFlight < conditions.capacity else {
            counters.overflowed += 1
            return
        }
        if !frame.isReplay { links[link].inFlight += 1 }
        let time = conditions.delay + randomDuration(upTo: conditions.jitter)
        if time > FaultCounters.longDelay { counters.delayed += 1 }
        var (frame, arrival) = (frame, now.advanced(by: time + extraDelay))
        if let clogEnd = links[link].cloggedUntil, arrival < clogEnd {
            counters.clogged += 1
            frame.isClogged = true
            arrival = clogEnd
        }
        queue.schedule(frame, at: arrival)
    }

    /// Counts a frame that was dropped on a cut link, by the kind of cut.
    private mutating func recordCutFrame(_ frame: Frame) {
        counters.cut += 1
        guard !topology.isOpen(frame.to, frame.from) else { return counters.cutOneWay += 1 }
        let hasIndirectPath = hosts.contains { third in
            third != frame.from && third != frame.to && topology.isOpen(frame.from, third)
                && topology.isOpen(third, frame.to)
        }
        if hasIndirectPath { counters.cutByPartialPartition += 1 } else { counters.cutByFullPartition += 1 }
    }

    // MARK: - Arriving

    /// Takes an arriving frame off its link and updates the counters. Returns false if the link was cut meanwhile.
    private mutating func leaveLink(_ frame: Frame) -> Bool {
        let link = topology.linkIndex(frame.from, frame.to)
        if !frame.isReplay { links[link].inFlight -= 1 }
        guard topology.isOpen(frame.from, frame.to) else {
            recordCutFrame(frame)
            return false
        }
        if frame.isReplay {
            counters.replayed += 1
        } else if frame.isDuplicate {
            counters.duplicated += 1
        } else if frame.sequence < links[link].delivered {
            counters.reordered += 1
        }
        links[link].delivered = max(links[link].delivered, frame.sequence)
        return true
    }

    /// Updates the neighbour cache, whatever the process's state. Returns false if the frame isn't an announcement.
    private mutating func handleAnnouncement(_ frame: Frame) -> Bool {
        guard case .announcement(let address) = frame.content else { return false }
        setNeighbour(frame.to, to: frame.from, for: address)
        return true
    }

    private mutating func setNeighbour(_ id: HostID, to target: HostID, for address: IPAddress) {
        guard machines[id.index].neighbours[address] != target else { return }
        machines[id.index].neighbours[address] = target
        hasChanged = true
    }

    private mutating func bufferInSocket(_ frame: Frame) {
        // A full socket drops only datagrams, not TCP events.
        let isDatagram = if case .datagram = frame.content { true } else { false }
        guard !isDatagram || machines[frame.to.index].socket.count < socketCapacity else {
            counters.socketOverflows += 1
            return
        }
        machines[frame.to.index].socket.append(frame)
    }

    // MARK: - Random draws

    /// Returns true with this probability.
    mutating func drawChance(_ probability: Double) -> Bool {
        // Don't draw for a probability of zero, so that adding an unused fault doesn't change existing seeds.
        probability > 0 && Double.random(in: 0..<1, using: &random) < probability
    }

    private mutating func randomDuration(upTo duration: Duration) -> Duration {
        let maxNanoseconds = duration.wholeNanoseconds
        return maxNanoseconds > 0 ? .nanoseconds(Int64.random(in: 0...maxNanoseconds, using: &random)) : .zero
    }
}
