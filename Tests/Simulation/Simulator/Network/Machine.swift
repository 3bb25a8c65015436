import Wire

/// A host without the logic that runs on it: what its kernel knows, and what can be seen of it.
struct Machine {
    var state = ProcessState.off
    var bootCount = 0
    var disk: [String: [UInt8]] = [:]
    /// How often it was given another disk.
    var diskGeneration = 0
    /// The floating addresses on it, and when each is taken off.
    var leases: [IPAddress: Instant] = [:] { didSet { nextLeaseExpiry = leases.values.min() } }
    /// When the first of them is taken off.
    private(set) var nextLeaseExpiry: Instant?
    var neighbours: [IPAddress: HostID] = [:]
    /// To whom the process holds lifelines.
    var lifelines: [HostID] = []
    /// Whether the process has been asked to end.
    var isStopping = false
    /// What a hung process has not read yet.
    var socket: [Frame] = []
    /// What an observer saw of the logic last, and when the logic wants to be called.
    var observation = HostObservation()
    var deadline: Instant?
    /// How far ahead its clock is, and how often it has moved.
    var clockOffset = Duration.zero
    var addressChanges = 0
    /// When a slow host loses the processor or gets it back; nil if it is not slow.
    var nextStallToggle: Instant?
    var maxStall = Duration.zero
    var isStalled = false
    /// Whether the process is stopped, processor or not.
    var isHung = false

    /// When something is due here: the end of a lease, a turn of a slow host, or what the logic waits for.
    var wakeTime: Instant? {
        let deadline = state == .running ? deadline : nil
        return [nextLeaseExpiry, nextStallToggle, deadline].compactMap { $0 }.min()
    }
}

/// What all hosts' kernels know, and when the first of them has something to do.
struct MachineTable {
    private var machines: [Machine]
    /// Nanoseconds, close together, for they are all looked at with each event.
    private var wakeTimes: [Int64]

    init(count: Int) {
        machines = Array(repeating: Machine(), count: count)
        wakeTimes = Array(repeating: .max, count: count)
    }

    var states: [ProcessState] { machines.map(\.state) }
    var indices: Range<Int> { machines.indices }
    var nextWakeTime: Instant? { wakeTimes.min().flatMap { $0 == .max ? nil : Instant(nanoseconds: $0) } }

    /// Whether something is due there.
    func isDue(_ index: Int, at now: Instant) -> Bool { wakeTimes[index] <= now.nanoseconds }

    subscript(index: Int) -> Machine {
        get { machines[index] }
        _modify {
            yield &machines[index]
            wakeTimes[index] = machines[index].wakeTime?.nanoseconds ?? .max
        }
    }
}
