import ClusterState
import Wire

/// A fault to inject into a host or the network, or the recovery from one.
enum Fault: Hashable, Sendable {
    /// The process is killed. Its kernel keeps the address until the lease ends.
    case crash(HostID)
    /// A power cut: the process and its addresses are gone at once.
    case powerOff(HostID)
    /// Like `powerOff`, but counted as the owner's doing.
    case unplug(HostID)
    case setWallClock(HostID, WallClock)
    /// The process is suspended, as by SIGSTOP, until `.resume`.
    case hang(HostID)
    case resume(HostID)
    /// CPU starvation: the process stalls repeatedly for up to `maxStall`, until `.endSlow`.
    case slow(HostID, maxStall: Duration)
    case endSlow(HostID)
    /// A graceful stop, as by SIGTERM.
    case stop(HostID)
    /// Starts the process, and the machine if it is off. An existing process is killed first.
    case start(HostID, keepingDisk: Bool)
    /// The second host restarts from a copy of the first one's SD card.
    case cloneDisk(of: HostID, to: HostID)
    /// The host's monotonic clock jumps ahead, as after a hypervisor paused the machine.
    case jumpClock(HostID, Duration)
    /// The host gets a new IP address. `isNotified` says whether its process is told.
    case changeAddress(HostID, isNotified: Bool = true)
    /// Cuts the link in one direction only.
    case cutOneWay(from: HostID, to: HostID)
    case restoreOneWay(from: HostID, to: HostID)
    /// Cuts all links between hosts of different groups.
    case partition([[HostID]])
    /// Ends this partition. Links that another fault has cut stay cut.
    case rejoin([[HostID]])
    /// Delays the link's frames until the duration has passed, and then delivers them in a burst.
    case clog(from: HostID, to: HostID, Duration)
    /// Every lifeline to the host breaks, though its process runs on.
    case breakLifelines(HostID)
    /// Ends all partitions and one-way cuts.
    case heal
    /// Sets the default conditions of all links.
    case conditions(LinkConditions)
    /// Overrides the conditions of the links to and from this host; nil restores the default.
    case conditionsAt(HostID, LinkConditions?)
    /// Sends the host a corrupted or truncated copy of a captured datagram, or random bytes.
    case forge(HostID)
    case intervene(Intervention, HostID)
    /// Corrupts both copies of the replicated site state or deletes a release, on a host that is powered off.
    case corruptDisk(HostID)
    /// Kills the process, and appends a line to its `bramble.toml`.
    case editFile(SettingEdit, HostID)
}

extension SimulatedNetwork {
    /// Injects `fault` now. One that doesn't apply, such as hanging a dead process, is ignored and not counted.
    mutating func apply(_ fault: Fault) {
        switch fault {
        case .crash(let id):
            if hasProcess(id) { counters.kills += 1 }
            crash(id)
        case .powerOff(let id): powerOff(id)
        case .unplug(let id): powerOff(id, counter: \.unplugs)
        case .setWallClock(let id, let clock):
            addTrace("the wall clock of \(id) is \(clock)")
            if clock != .right { counters.wrongClocks += 1 }
            machines[id.index].wallClock = clock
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
            addTrace("cut: \(from) is not heard by \(to)")
            topology.close(from, to)
        case .restoreOneWay(let from, let to):
            addTrace("mended: \(from) is heard by \(to)")
            topology.reopen(from, to)
        case .partition(let groups):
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
        case .editFile(let edit, let id): editFile(edit, on: id)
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

    /// Ends all faults and puts every host back into service. The cluster must converge after this.
    mutating func endAllFaults() {
        apply(.heal)
        apply(.conditions(.lan))
        for id in hosts { topology.set(nil, at: id) }
        for link in links.indices { links[link].cloggedUntil = nil }
        queue.reschedule(to: now) { $0.isClogged }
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
        case .changeSettings(let edits): counters.count(edits)
        case .publishSite, .removeSite: counters.siteChanges += 1
        case .addToken, .revokeToken: counters.tokenChanges += 1
        case .fillDisk: counters.fullDisks += 1
        case .resume, .resumeOther, .cure, .emptyDisk: break
        }
        addTrace("\(id) is told: \(intervention)")
        withHost(id) { host, now in host.intervene(intervention, at: now) }
    }

    // MARK: - The network

    /// Flips a bit of a captured datagram, truncates it or replaces it with noise, and sends it to `target`.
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
        // A release is lost entirely; the site state is truncated.
        machines[id.index].disk[file] =
            file == "site" ? machines[id.index].disk[file].map { $0.dropLast($0.count / 3) } : nil
        // Counts as a new disk, because the host may have forgotten what it has served.
        machines[id.index].diskGeneration += 1
    }

    private func describe(_ groups: [[HostID]]) -> String {
        groups.map { $0.map(\.description).joined(separator: " ") }.joined(separator: " | ")
    }

    /// Calls `body` for each link from a host of one group to a host of another.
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

    /// A link that is clogged for longer counts as cut for the checkers, because the receiver can't tell the
    /// difference.
    private static var maxConnectedClog: Duration { .seconds(1) }

    /// Ends a clog, unless a later one has extended it.
    mutating func unclog(_ from: HostID, _ to: HostID) {
        let link = topology.linkIndex(from, to)
        if links[link].cloggedUntil.map({ $0 <= now }) ?? true { topology.setClogged(link, false) }
    }

    /// Breaks the host's connections: its own lifelines close at once, and its peers' lifelines vanish without notice.
    private mutating func changeAddress(_ id: HostID, isNotified: Bool) {
        if machines[id.index].state == .running { counters.addressChanges += 1 }
        machines[id.index].addressChanges += 1
        addTrace("\(id) moves to \(address(of: id).ip)")
        for other in hosts where other != id { machines[other.index].lifelines.removeAll { $0 == id } }
        breakLifelines(from: id)
        if isNotified { withHost(id) { host, now in host.addressChanged(at: now) } }
    }
}
