import Wire

/// What can be done to hosts and to the network.
enum Fault: Hashable, Sendable {
    /// The process is killed. Its kernel keeps the address until the lease ends.
    case crash(HostID)
    /// The plug is pulled.
    case powerOff(HostID)
    case hang(HostID)
    case resume(HostID)
    /// The process gets the processor for moments only, with stalls of up to so long, until it is `.fast` again.
    case slow(HostID, maxStall: Duration)
    case endSlow(HostID)
    /// The process ends as asked.
    case stop(HostID)
    /// The process starts, wherever it was; a running one is killed first.
    case start(HostID, keepingDisk: Bool)
    /// The other host starts from a copy of this one's card.
    case cloneDisk(of: HostID, to: HostID)
    /// The host's monotonic clock is ahead by so much at once, as after a machine was held by its hypervisor.
    case jumpClock(HostID, Duration)
    /// The host has another address from now on. It may hear of that itself, or not.
    case changeAddress(HostID, isNotified: Bool = true)
    /// Nothing comes from the one to the other any more; the other way stays as it is.
    case cutOneWay(from: HostID, to: HostID)
    case restoreOneWay(from: HostID, to: HostID)
    /// The hosts of one group no longer hear those of another, nor are heard.
    case partition([[HostID]])
    /// This partition is over; others may not be.
    case rejoin([[HostID]])
    /// What goes this way is held back for so long, and then comes at once.
    case clog(from: HostID, to: HostID, Duration)
    /// Every lifeline to the host breaks, though its process runs on.
    case breakLifelines(HostID)
    /// All ways are open again.
    case heal
    /// All ways are in this condition.
    case conditions(LinkConditions)
    /// The ways to and from this host are; nil: as all others.
    case conditionsAt(HostID, LinkConditions?)
    /// Someone without the key sends something there: what was heard before, changed or cut, or noise.
    case forge(HostID)
    case intervene(Intervention, HostID)
    /// What the disk has of the site is damaged, on a host without power: what all share, or a release.
    case corruptDisk(HostID)
}

extension SimulatedNetwork {
    /// Lets `fault` happen now. One that can't happen, such as to hang a dead process, does nothing and isn't counted.
    mutating func apply(_ fault: Fault) {
        switch fault {
        case .crash(let id):
            if hasProcess(id) { counters.kills += 1 }
            crash(id)
        case .powerOff(let id): powerOff(id)
        case .hang(let id): hang(id)
        case .resume(let id): resume(id)
        case .slow(let id, let maxStall): slow(id, maxStall)
        case .endSlow(let id): endSlow(id)
        case .stop(let id): stop(id)
        case .start(let id, let keepingDisk): start(id, keepingDisk: keepingDisk)
        case .cloneDisk(let id, let other): cloneDisk(of: id, to: other)
        case .jumpClock(let id, let offset): jumpClock(id, offset)
        case .changeAddress(let id, let isNotified): changeAddress(id, isNotified: isNotified)
        case .cutOneWay(let from, let to):
            counters.partitions += 1
            addTrace("cut: \(from) is not heard by \(to)")
            topology.close(from, to)
        case .restoreOneWay(let from, let to):
            addTrace("mended: \(from) is heard by \(to)")
            topology.reopen(from, to)
        case .partition(let groups):
            counters.partitions += 1
            addTrace("partition: \(describe(groups))")
            updateLinks(between: groups) { $0.close($1, $2) }
        case .rejoin(let groups):
            addTrace("rejoined: \(describe(groups))")
            updateLinks(between: groups) { $0.reopen($1, $2) }
        case .clog(let from, let to, let time): clog(from, to, time)
        case .breakLifelines(let id): breakLifelines(to: id)
        case .heal:
            addTrace("all ways are open")
            topology.openAll()
        case .conditions(let conditions): topology.setDefaultConditions(conditions)
        case .conditionsAt(let id, let conditions): topology.set(conditions, at: id)
        case .forge(let id): forge(at: id)
        case .intervene(let intervention, let id): intervene(intervention, id)
        case .corruptDisk(let id): corruptDisk(id)
        }
        runCheckers()
    }

    /// Starts every host that is not running, and resumes the hung ones.
    mutating func startAll() {
        for id in hosts {
            apply(.resume(id))
            if machines[id.index].state != .running { apply(.start(id, keepingDisk: true)) }
        }
    }

    /// Ends all faults, and puts every host back into service: what follows must come to rest.
    mutating func endAllFaults() {
        apply(.heal)
        apply(.conditions(.lan))
        for id in hosts { topology.set(nil, at: id) }
        for link in links.indices { links[link].cloggedUntil = nil }
        for id in hosts { apply(.endSlow(id)) }
        startAll()
        for id in hosts {
            for recovery in [Intervention.resume, .cure, .emptyDisk] {
                withHost(id) { host, now in host.intervene(recovery, at: now) }
            }
        }
    }

    private mutating func intervene(_ intervention: Intervention, _ id: HostID) {
        guard machines[id.index].state == .running else { return }
        switch intervention {
        case .drain: counters.drains += 1
        case .drainOther: counters.remoteDrains += 1
        case .sicken: counters.healthFailures += 1
        case .rotateKey: counters.rotations += 1
        case .publish: counters.publications += 1
        case .rollBack: counters.rollbacks += 1
        case .fillDisk: counters.fullDisks += 1
        case .resume, .resumeOther, .cure, .emptyDisk: break
        }
        addTrace("\(id) is told: \(intervention)")
        withHost(id) { host, now in host.intervene(intervention, at: now) }
    }

    // MARK: - The network

    private mutating func forge(at target: HostID) {
        guard let captured = capturedDatagrams.randomElement(using: &random), !captured.bytes.isEmpty else { return }
        var bytes = captured.bytes
        switch Int.random(in: 0..<4, using: &random) {
        case 0: bytes[Int.random(in: bytes.indices, using: &random)] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        case 1: bytes.removeLast(Int.random(in: 1...bytes.count, using: &random))
        case 2: bytes = (0..<Int.random(in: 1...1200, using: &random)).map { _ in .random(in: 0...255, using: &random) }
        default: bytes = Array(bytes.prefix(Int.random(in: 1...4, using: &random)))
        }
        forge(bytes, from: address(of: captured.from), to: target)
    }

    private mutating func corruptDisk(_ id: HostID) {
        let files = machines[id.index].disk.keys.filter { $0 == "site" || $0.hasPrefix("release ") }.sorted()
        guard machines[id.index].state == .off, let file = files.randomElement(using: &random) else { return }
        counters.corruptions += 1
        addTrace("\(file) is damaged on \(id)")
        // Of a release nothing is left that can be used; the shared records are there in part.
        machines[id.index].disk[file] =
            file == "site" ? machines[id.index].disk[file].map { $0.dropLast($0.count / 3) } : nil
        // As another disk: it can't know any more what it has served.
        machines[id.index].diskGeneration += 1
    }

    private func describe(_ groups: [[HostID]]) -> String {
        groups.map { $0.map(\.description).joined(separator: " ") }.joined(separator: " | ")
    }

    /// Changes every way from a host of one group to one of another.
    private mutating func updateLinks(between groups: [[HostID]], _ body: (inout Topology, HostID, HostID) -> Void) {
        var changed = topology
        for left in groups.indices {
            for right in groups.indices where right != left {
                for from in groups[left] {
                    for to in groups[right] { body(&changed, from, to) }
                }
            }
        }
        topology = changed
    }

    private mutating func clog(_ from: HostID, _ to: HostID, _ time: Duration) {
        addTrace("the way from \(from) to \(to) is clogged for \(time)")
        let (link, end) = (topology.linkIndex(from, to), now.advanced(by: time))
        links[link].cloggedUntil = end
        guard time > Self.maxConnectedClog else { return }
        topology.setClogged(link, true)
        queue.schedule(Frame(content: .unclogged, from: from, to: to), at: end)
    }

    /// A way that is clogged for longer counts as cut in that direction while it is: who waits for what comes over it has no
    /// way to tell the two apart.
    private static var maxConnectedClog: Duration { .seconds(1) }

    /// A clog has ended, unless another has begun meanwhile.
    mutating func unclog(_ from: HostID, _ to: HostID) {
        let link = topology.linkIndex(from, to)
        if links[link].cloggedUntil.map({ $0 <= now }) ?? true { topology.setClogged(link, false) }
    }

    /// Connections do not survive the move: who held one to the host hears nothing of it, its own end at once.
    private mutating func changeAddress(_ id: HostID, isNotified: Bool) {
        if machines[id.index].state == .running { counters.addressChanges += 1 }
        machines[id.index].addressChanges += 1
        addTrace("\(id) moves to \(address(of: id).ip)")
        for other in hosts where other != id { machines[other.index].lifelines.removeAll { $0 == id } }
        breakLifelines(from: id)
        if isNotified { withHost(id) { host, now in host.addressChanged(at: now) } }
    }
}
