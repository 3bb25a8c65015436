import Balancing
import Wire

/// A deterministic simulation of hosts on a network, in virtual time. A run depends only on the seed and the calls.
///
/// A scenario starts hosts, advances time, injects a fault, advances time, and checks the result:
///
///     var network = SimulatedNetwork(seed: seed, hosts: 3, floatingAddresses: [address]) { RouterHost($0) }
///     network.checkers = [OneActivePerPartition(bound: .milliseconds(1200))]
///     network.startAll()
///     network.run(for: .seconds(2))
///     network.apply(.hang(HostID(0)))
///     network.run(for: .seconds(5))
///     #expect(network.violations.isEmpty, network.report)
///
/// The network also models each host's kernel. A floating address has a lease, and is removed unless the process renews
/// it. Gratuitous ARP updates the neighbour cache even if the process hangs. A hung process's socket buffers datagrams
/// until it resumes.
///
/// SIMULATION_SEED=7 runs one seed, SIMULATION_SEEDS=200 the first 200, and SIMULATION_TRACE=1 prints the trace live.
struct SimulatedNetwork<Host: SimulatedHost> {
    let seed: UInt64
    /// The shell command that reproduces this run.
    var replayCommand: String
    let hosts: [HostID]
    let floatingAddresses: [IPAddress]
    /// How long a floating address stays on a host after its last claim.
    let lease: Duration
    /// How many datagrams the socket of a hung process holds.
    let socketCapacity = 128
    /// Whether broadcast and multicast are delivered. Some real networks filter them.
    var carriesBroadcasts = true
    /// Whether each machine's monotonic clock gets a random offset at power-on.
    let randomClockOffsets: Bool
    let makeHost: (HostBoot) -> Host

    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    var random: SeededGenerator
    var machines: MachineTable
    /// The logic of each host's process; nil if there is no process. Separate from `machines`, so that reading a
    /// machine doesn't copy the logic.
    var programs: [Host?]
    var topology: Topology { didSet { invalidateComponents() } }
    /// Nil after a change of the topology or of a process state.
    private var cachedComponents: [Component]?
    var queue = EventQueue<Frame>()
    /// Indexed by `Topology.linkIndex`.
    var links: [LinkState]
    var counters = FaultCounters()
    var trace = Trace()
    var forgeries: [Forgery] = [] { didSet { hasChanged = true } }
    /// The most recent datagrams, as an eavesdropper would record them. Input for forgeries and replays.
    var capturedDatagrams: [(bytes: [UInt8], from: HostID, to: HostID)] = []
    /// The invariants. They are checked after each observable change, and at their deadlines.
    var checkers: [any Checker] = [] { didSet { hasChanged = true } }
    /// Whether observable state has changed since the checkers last ran.
    var hasChanged = true
    private var nextCheck: Instant?
    /// The first violation of each checker.
    private(set) var violations: [Violation] = []
    /// The trace at the time of the first violation.
    private var traceAtViolation: [String]?

    /// Creates a network whose hosts are all powered off. `makeHost` is called at each start of a process.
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

    // MARK: - Addresses and clocks

    func address(of id: HostID) -> SocketAddress { id.address(afterChanges: machines[id.index].addressChanges) }

    /// The host that has this address now.
    func host(at address: SocketAddress) -> HostID? {
        HostID(at: address, among: hosts.count).flatMap { self.address(of: $0) == address ? $0 : nil }
    }

    /// The time on the host's own monotonic clock.
    func time(on id: HostID) -> Instant { now.advanced(by: machines[id.index].clockOffset) }

    /// Draws a machine's clock offset. Offsets expose code that compares the instants of different hosts.
    mutating func randomClockOffset() -> Duration {
        randomClockOffsets ? .milliseconds(Int.random(in: 0...1_000_000_000, using: &random)) : .zero
    }

    // MARK: - Running

    mutating func run(for duration: Duration) { run(until: now.advanced(by: duration)) }

    /// Processes all events that are due until `end`, and advances the virtual clock to it.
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

    /// Calls `body` with the host's logic and local time, and performs the returned actions. Does nothing unless the
    /// process is running.
    mutating func withHost(_ id: HostID, _ body: (inout Host, Instant) -> [HostAction]) {
        guard machines[id.index].state == .running else { return }
        let (localTime, wallTime) = (time(on: id), wallClock(of: id).milliseconds(at: now))
        guard let result = programs[id.index]?.handle(body, at: localTime, wallClock: wallTime) else { return }
        machines[id.index].deadline = result.deadline?.advanced(by: .zero - machines[id.index].clockOffset)
        if result.observation != machines[id.index].observation {
            machines[id.index].observation = result.observation
            hasChanged = true
        }
        perform(result.actions, on: id)
        if machines[id.index].isStopping, programs[id.index]?.hasStopped == true { finishStop(id) }
        runCheckers()
    }

    /// Call it when the topology or a process state has changed.
    mutating func invalidateComponents() {
        cachedComponents = nil
        hasChanged = true
    }

    /// Adds a line to the trace, with the virtual time.
    mutating func addTrace(_ text: String) { trace.add("\(now) \(text)") }

    /// The violations, the command that reproduces them, and the last lines of the trace before the first one.
    var failureReport: String {
        let messages = violations.map(\.description).joined(separator: "\n")
        let lastLines = (traceAtViolation ?? trace.lines).suffix(60).joined(separator: "\n")
        return "\(messages)\nreplay: \(replayCommand)\n\(lastLines)"
    }

    // MARK: - Events

    /// More events within 100 ms indicate a livelock, such as an endless exchange of replies. From then on no events
    /// are processed, so that the run terminates.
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

    /// Processes one due event: kernel events first, then frames, then the hosts' deadlines in host order.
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

    /// Starts or ends one slow host's stall. Returns false if none is due.
    private mutating func toggleDueStall() -> Bool {
        guard
            let id = hosts.first(where: {
                machines.isDue($0.index, at: now) && (machines[$0.index].nextStallToggle.map { $0 <= now } ?? false)
            })
        else { return false }
        toggleStall(id)
        return true
    }

    /// Removes one address whose lease has expired. Returns false if there is none.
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

    /// Runs the checkers that haven't failed yet, if something has changed or one of their deadlines is due.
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
    func settings(of host: HostID) -> SettingsObservation? { machines[host.index].observation.settings }
    func sharePlan(of host: HostID) -> SharePlan? { machines[host.index].observation.sharePlan }
    func reportedAsServed(by host: HostID) -> [IPAddress] { machines[host.index].observation.reportedAsServed }
    func bootCount(of host: HostID) -> Int { machines[host.index].bootCount }
    func work(of host: HostID) -> WorkObservation? { machines[host.index].observation.work }
    func wallClock(of host: HostID) -> WallClock { machines[host.index].wallClock }
    func file(_ name: String, on host: HostID) -> [UInt8]? { machines[host.index].disk[name] }
    func diskGeneration(of host: HostID) -> Int { machines[host.index].diskGeneration }
}
