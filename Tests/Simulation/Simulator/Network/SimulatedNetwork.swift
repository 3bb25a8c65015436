import Balancing
import Wire

/// Whole hosts on a simulated network and a virtual clock. All that happens follows from the seed and the calls.
///
/// A scenario starts hosts, lets time pass, applies a fault, lets time pass, and asks:
///
///     var network = SimulatedNetwork(seed: seed, hosts: 3, floatingAddresses: [address]) { NodeHost($0) }
///     network.checkers = [OneActivePerPartition(bound: .milliseconds(1200))]
///     network.startAll()
///     network.run(for: .seconds(2))
///     network.apply(.hang(HostID(0)))
///     network.run(for: .seconds(5))
///     #expect(network.violations.isEmpty, network.report)
///
/// What a host's kernel does is part of the network: a floating address is leased and falls off when no one renews it,
/// also while the process hangs; announcements are heard by kernels, not by processes; a hung process finds in its
/// socket, when it goes on, what came meanwhile.
///
/// SIMULATION_SEED=7 runs one seed, SIMULATION_SEEDS=200 the first 200, SIMULATION_TRACE=1 prints the trace at once.
struct SimulatedNetwork<Host: SimulatedHost> {
    let seed: UInt64
    /// How a person runs this again.
    var replayCommand: String
    let hosts: [HostID]
    let floatingAddresses: [IPAddress]
    /// How long an address stays after it was last claimed.
    let lease: Duration
    /// How many datagrams the socket of a hung process holds.
    let socketCapacity = 128
    /// Whether broadcast and multicast pass, as they do not everywhere.
    var carriesBroadcasts = true
    /// Whether each host's clock has a beginning of its own.
    let randomClockOffsets: Bool
    let makeHost: (HostBoot) -> Host

    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    var random: SeededGenerator
    var machines: MachineTable
    /// What runs on each host; apart from the slots, so that looking at those copies no logic.
    var programs: [Host?]
    var topology: Topology { didSet { invalidateComponents() } }
    /// The parts of the network; nil when they have to be found anew.
    private var cachedComponents: [Component]?
    var queue = EventQueue<Frame>()
    var links: [LinkState]
    var counters = FaultCounters()
    var trace = Trace()
    var forgeries: [Forgery] = [] { didSet { hasChanged = true } }
    /// The last datagrams that were sent, as an eavesdropper has them: to be sent again by `forge`, to the same host or
    /// to another.
    var capturedDatagrams: [(bytes: [UInt8], from: HostID, to: HostID)] = []
    /// They are asked when something has changed that they can see, and when a bound of theirs has passed.
    var checkers: [any Checker] = [] { didSet { hasChanged = true } }
    /// Whether something has changed that a checker can see.
    var hasChanged = true
    private var nextCheck: Instant?
    /// The first violation of each checker.
    private(set) var violations: [Violation] = []
    /// How the first one came to pass.
    private var traceAtViolation: [String]?

    /// Hosts without power, on a network in these conditions.
    init(
        seed: UInt64, hosts count: Int, floatingAddresses: [IPAddress] = [], conditions: LinkConditions = .lan,
        lease: Duration = .seconds(1), randomClockOffsets: Bool = false, makeHost: @escaping (HostBoot) -> Host
    ) {
        self.seed = seed
        self.randomClockOffsets = randomClockOffsets
        replayCommand = Seeds.replayCommand(seed)
        self.floatingAddresses = floatingAddresses
        self.lease = lease
        self.makeHost = makeHost
        random = SeededGenerator(seed: seed)
        hosts = (0..<count).map { HostID($0) }
        machines = MachineTable(count: count)
        programs = Array(repeating: nil, count: count)
        topology = Topology(hosts: count, conditions: conditions)
        links = Array(repeating: LinkState(), count: count * count)
        for index in machines.indices { machines[index].clockOffset = randomClockOffset() }
    }

    // MARK: - Where hosts are, and what time it is there

    func address(of id: HostID) -> SocketAddress { id.address(afterChanges: machines[id.index].addressChanges) }

    /// The host that has this address now.
    func host(at address: SocketAddress) -> HostID? {
        HostID(at: address, among: hosts.count).flatMap { self.address(of: $0) == address ? $0 : nil }
    }

    /// What the monotonic clock of the host says.
    func time(on id: HostID) -> Instant { now.advanced(by: machines[id.index].clockOffset) }

    /// For how long a machine that starts now has been up: nobody's clock tells another anything.
    mutating func randomClockOffset() -> Duration {
        randomClockOffsets ? .milliseconds(Int.random(in: 0...1_000_000_000, using: &random)) : .zero
    }

    // MARK: - Time passes

    /// Lets `duration` pass.
    mutating func run(for duration: Duration) { run(until: now.advanced(by: duration)) }

    /// Lets time pass until `end`.
    mutating func run(until end: Instant) {
        var windowStart = now
        var events = 0
        while let time = nextTime, time <= end, !hasEventStorm {
            if windowStart.duration(to: time) >= .milliseconds(100) { (windowStart, events) = (time, 0) }
            events += 1
            if events > maxEventsPerWindow {
                recordViolation(
                    Violation(
                        checker: Self.stormCheckerName, at: now, message: "\(maxEventsPerWindow) events within 100 ms"))
            }
            now = max(now, time)
            runCheckers()
            processNextEvent()
            runCheckers()
        }
        now = max(now, end)
    }

    /// Lets something happen to a running host from outside, such as a command or a change of its health.
    mutating func withHost(_ id: HostID, _ body: (inout Host, Instant) -> [HostAction]) {
        // Taken out meanwhile, for a host in two places would be copied.
        guard machines[id.index].state == .running, var host = programs[id.index].take() else { return }
        let actions = body(&host, time(on: id))
        updateObservation(of: host, id: id)
        programs[id.index] = host
        perform(actions, on: id)
        if machines[id.index].isStopping, programs[id.index]?.hasStopped == true { finishStop(id) }
        runCheckers()
    }

    private mutating func updateObservation(of host: Host, id: HostID) {
        machines[id.index].deadline = host.nextDeadline?.advanced(by: .zero - machines[id.index].clockOffset)
        let observation = HostObservation(
            isHealthy: host.isHealthy, clusterView: host.clusterView, lights: host.lights, site: host.site,
            sharePlan: host.sharePlan)
        guard observation != machines[id.index].observation else { return }
        machines[id.index].observation = observation
        hasChanged = true
    }

    /// The ways, or what runs, have changed.
    mutating func invalidateComponents() {
        cachedComponents = nil
        hasChanged = true
    }

    /// Writes a line into the trace.
    mutating func addTrace(_ text: String) { trace.add("\(now) \(text)") }

    /// What to print when a run went wrong: what, the command that replays it, and how it came to pass.
    var failureReport: String {
        let messages = violations.map(\.description).joined(separator: "\n")
        let lastLines = (traceAtViolation ?? trace.lines).suffix(60).joined(separator: "\n")
        return "\(messages)\nreplay: \(replayCommand)\n\(lastLines)"
    }

    // MARK: - Turns

    /// More events than any sound protocol makes: hosts answer each other, or call themselves, without end. Time then
    /// goes on, but nothing happens any more: a run must end.
    private var maxEventsPerWindow: Int { 20_000 + 4 * hosts.count * hosts.count }
    private static var stormCheckerName: String { "NoStorm" }
    private var hasEventStorm: Bool { violations.contains { $0.checker == Self.stormCheckerName } }

    private var nextTime: Instant? {
        var earliest = queue.nextTime
        func consider(_ time: Instant?) {
            if let time { earliest = min(earliest ?? time, time) }
        }
        consider(nextCheck)
        consider(machines.nextWakeTime)
        return earliest
    }

    /// One thing happens: the kernel first, then the network, then the hosts in their order.
    private mutating func processNextEvent() {
        let isDue = machines.nextWakeTime.map { $0 <= now } ?? false
        if isDue, expireLease() || toggleDueStall() { return }
        if let time = queue.nextTime, time <= now, let frame = queue.popFirst() {
            handleArrival(frame)
            return
        }
        for id in hosts where machines.isDue(id.index, at: now) && machines[id.index].state == .running {
            guard let deadline = machines[id.index].deadline, deadline <= now else { continue }
            withHost(id) { host, now in host.deadlineReached(at: now) }
            return
        }
    }

    private mutating func toggleDueStall() -> Bool {
        guard
            let id = hosts.first(where: {
                machines.isDue($0.index, at: now) && (machines[$0.index].nextStallToggle.map { $0 <= now } ?? false)
            })
        else { return false }
        toggleStall(id)
        return true
    }

    private mutating func expireLease() -> Bool {
        for id in hosts where machines.isDue(id.index, at: now) {
            guard let next = machines[id.index].nextLeaseExpiry, next <= now else { continue }
            let expired = machines[id.index].leases.filter { $0.value <= now }.keys.min {
                $0.bytes.lexicographicallyPrecedes($1.bytes)
            }
            guard let address = expired else { continue }
            removeAddress(address, from: id)
            counters.leasesExpired += 1
            addTrace("\(id) loses \(address): its lease ran out")
            return true
        }
        return false
    }

    // MARK: - Checkers

    mutating func runCheckers() {
        guard hasChanged || nextCheck.map({ $0 <= now }) == true else { return }
        hasChanged = false
        nextCheck = nil
        guard !checkers.isEmpty else { return }
        cachedComponents = components
        var updated = checkers
        for index in updated.indices where !violations.contains(where: { $0.checker == updated[index].name }) {
            if let violation = updated[index].check(self, at: now) { recordViolation(violation) }
            if let deadline = updated[index].nextDeadline, deadline > now {
                nextCheck = min(nextCheck ?? deadline, deadline)
            }
        }
        checkers = updated
        hasChanged = false
    }

    mutating func recordViolation(_ violation: Violation) {
        guard !violations.contains(where: { $0.checker == violation.checker }) else { return }
        addTrace("VIOLATION \(violation)")
        violations.append(violation)
        if traceAtViolation == nil { traceAtViolation = trace.lines }
    }
}

extension SimulatedNetwork: WorldView {
    var components: [Component] { cachedComponents ?? topology.components(machines.states) }
    func processState(of host: HostID) -> ProcessState { machines[host.index].state }
    func isHealthy(_ host: HostID) -> Bool { machines[host.index].observation.isHealthy }
    func holds(_ host: HostID, _ address: IPAddress) -> Bool { machines[host.index].leases[address] != nil }
    func neighbour(of host: HostID, for address: IPAddress) -> HostID? { machines[host.index].neighbours[address] }
    func clusterView(of host: HostID) -> [String] { machines[host.index].observation.clusterView }
    func lights(of host: HostID) -> String { machines[host.index].observation.lights }
    func site(of host: HostID) -> SiteObservation { machines[host.index].observation.site }
    func sharePlan(of host: HostID) -> SharePlan? { machines[host.index].observation.sharePlan }
    func bootCount(of host: HostID) -> Int { machines[host.index].bootCount }
    func hasFile(_ name: String, on host: HostID) -> Bool { machines[host.index].disk[name] != nil }
    func diskGeneration(of host: HostID) -> Int { machines[host.index].diskGeneration }
}
