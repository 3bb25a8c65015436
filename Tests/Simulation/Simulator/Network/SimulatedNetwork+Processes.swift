import Wire

/// The lifecycle of processes and machines. See `Fault` for what each change means.
extension SimulatedNetwork {
    private mutating func setState(_ state: ProcessState, of id: HostID, _ text: String) {
        addTrace("\(id) \(text)")
        machines[id.index].state = state
        if state == .dead || state == .off {
            programs[id.index] = nil
            machines[id.index].observation = HostObservation()
            machines[id.index].deadline = nil
            machines[id.index].socket = []
            machines[id.index].lifelines = []
            machines[id.index].isStopping = false
            machines[id.index].isHung = false
            machines[id.index].isStalled = false
        }
        invalidateComponents()
    }

    /// Whether the process exists, running or hung.
    func hasProcess(_ id: HostID) -> Bool { [.running, .hung].contains(machines[id.index].state) }

    mutating func crash(_ id: HostID) {
        guard hasProcess(id) else { return }
        counters.crashes += 1
        setState(.dead, of: id, "is killed")
        closeLifelines(to: id)
    }

    mutating func powerOff(_ id: HostID, counter: WritableKeyPath<FaultCounters, Int> = \.powerCuts) {
        guard machines[id.index].state != .off else { return }
        counters.crashes += 1
        counters[keyPath: counter] += 1
        machines[id.index].leases = [:]
        machines[id.index].neighbours = [:]
        setState(.off, of: id, "loses its power")
    }

    mutating func hang(_ id: HostID) {
        guard hasProcess(id), !machines[id.index].isHung else { return }
        counters.hangs += 1
        machines[id.index].isHung = true
        if machines[id.index].state == .running { setState(.hung, of: id, "hangs") }
    }

    mutating func resume(_ id: HostID) {
        guard machines[id.index].isHung else { return }
        counters.resumes += 1
        machines[id.index].isHung = false
        if !machines[id.index].isStalled { continueProcess(id, "goes on") }
    }

    /// Makes a hung process run again, and delivers what its socket has buffered.
    private mutating func continueProcess(_ id: HostID, _ text: String) {
        setState(.running, of: id, text)
        let buffered = machines[id.index].socket
        machines[id.index].socket = []
        for frame in buffered { deliver(frame) }
    }

    mutating func stop(_ id: HostID) {
        guard machines[id.index].state == .running else { return }
        addTrace("\(id) is asked to stop")
        machines[id.index].isStopping = true
        withHost(id) { host, now in host.stop(at: now) }
    }

    /// Ends a process that has completed its graceful stop.
    mutating func finishStop(_ id: HostID) {
        counters.stops += 1
        setState(.dead, of: id, "has stopped as asked")
        closeLifelines(to: id)
    }

    mutating func start(_ id: HostID, keepingDisk: Bool) {
        crash(id)
        if machines[id.index].state == .off { machines[id.index].clockOffset = randomClockOffset() }
        if !keepingDisk {
            (machines[id.index].disk, machines[id.index].diskGeneration) = ([:], machines[id.index].diskGeneration + 1)
        }
        if machines[id.index].bootCount > 0 {
            counters.restarts += 1
            counters.restartsWithoutDisk += keepingDisk ? 0 : 1
        }
        machines[id.index].bootCount += 1
        let bootCount = machines[id.index].bootCount
        let hostRandom = SeededGenerator(seed: random.next())
        programs[id.index] = makeHost(
            HostBoot(
                id: id, bootCount: bootCount, disk: machines[id.index].disk, random: hostRandom, now: time(on: id),
                wallClock: wallClock(of: id).milliseconds(at: now))
        )
        setState(.running, of: id, keepingDisk ? "starts" : "starts with an empty disk")
        withHost(id) { host, now in host.start(at: now) }
    }

    mutating func cloneDisk(of id: HostID, to other: HostID) {
        guard id != other else { return }
        counters.diskClones += 1
        addTrace("\(other) gets a copy of the card of \(id)")
        (machines[other.index].disk, machines[other.index].diskGeneration) = (
            machines[id.index].disk, machines[other.index].diskGeneration + 1
        )
        start(other, keepingDisk: true)
    }

    mutating func jumpClock(_ id: HostID, _ offset: Duration) {
        guard machines[id.index].state == .running else { return }
        counters.clockJumps += 1
        addTrace("the clock of \(id) leaps by \(offset)")
        machines[id.index].clockOffset += offset
        machines[id.index].deadline = machines[id.index].deadline.map { max(now, $0.advanced(by: .zero - offset)) }
    }

    // MARK: - Slow hosts

    private static var minStall: Duration { .milliseconds(20) }

    mutating func slow(_ id: HostID, _ maxStall: Duration) {
        guard machines[id.index].nextStallToggle == nil else { return }
        addTrace("\(id) is slow, with stalls of up to \(maxStall)")
        machines[id.index].maxStall = maxStall
        machines[id.index].nextStallToggle = now
    }

    mutating func endSlow(_ id: HostID) {
        guard machines[id.index].nextStallToggle != nil else { return }
        machines[id.index].nextStallToggle = nil
        if machines[id.index].isStalled { toggleStall(id) }
        addTrace("\(id) is no longer slow")
    }

    /// Starts or ends a slow host's stall, and schedules the next toggle. It runs for 5 to 40 ms between stalls.
    mutating func toggleStall(_ id: HostID) {
        let startsStall = !machines[id.index].isStalled
        if machines[id.index].nextStallToggle != nil {
            let maxDuration = startsStall ? max(machines[id.index].maxStall, Self.minStall) : .milliseconds(40)
            let minDuration = startsStall ? Self.minStall : .milliseconds(5)
            let time = Int64.random(in: minDuration.wholeNanoseconds...maxDuration.wholeNanoseconds, using: &random)
            machines[id.index].nextStallToggle = now.advanced(by: .nanoseconds(time))
        }
        machines[id.index].isStalled = startsStall
        if startsStall, machines[id.index].state == .running {
            counters.stalls += 1
            setState(.hung, of: id, "has no processor")
        } else if !startsStall, machines[id.index].state == .hung, !machines[id.index].isHung {
            continueProcess(id, "has a processor")
        }
    }
}
