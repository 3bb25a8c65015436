import Wire

/// A host's disk, kernel state and process state. The process's logic is in `SimulatedNetwork.programs`.
struct Machine {
    var state = ProcessState.off
    var bootCount = 0
    /// File contents by name.
    var disk: [String: [UInt8]] = [:]
    /// Incremented when the disk is wiped, replaced or corrupted.
    var diskGeneration = 0
    /// The floating addresses on the host, with the expiry of their leases.
    var leases: [IPAddress: Instant] = [:] { didSet { nextLeaseExpiry = leases.values.min() } }
    private(set) var nextLeaseExpiry: Instant?
    /// The neighbour (ARP) cache: which host gets the packets for a floating address.
    var neighbours: [IPAddress: HostID] = [:]
    /// The hosts to which the process has lifelines.
    var lifelines: [HostID] = []
    /// Whether a graceful stop was requested.
    var isStopping = false
    /// The frames that a hung process hasn't read yet.
    var socket: [Frame] = []
    /// The logic's observable state after its last event.
    var observation = HostObservation()
    /// The logic's next deadline, in the network's time.
    var deadline: Instant?
    /// How far its monotonic clock is ahead of the network's.
    var clockOffset = Duration.zero
    var wallClock = WallClock.right
    var addressChanges = 0
    /// When a slow host's next stall starts or its current one ends; nil if it isn't slow.
    var nextStallToggle: Instant?
    var maxStall = Duration.zero
    var isStalled = false
    /// Whether `Fault.hang` has suspended the process. Independent of `isStalled`; either makes `state` hung.
    var isHung = false

    /// The earliest of the lease expiry, the stall toggle and the logic's deadline.
    var wakeTime: Instant? {
        let deadline = state == .running ? deadline : nil
        return [nextLeaseExpiry, nextStallToggle, deadline].compactMap { $0 }.min()
    }
}

/// All machines, with a cache of their wake times.
struct MachineTable {
    private var machines: [Machine]
    /// In nanoseconds, `.max` for none. A compact array, because each event scans it.
    private var wakeTimes: [Int64]

    init(count: Int) {
        machines = Array(repeating: Machine(), count: count)
        wakeTimes = Array(repeating: .max, count: count)
    }

    var states: [ProcessState] { machines.map(\.state) }
    var indices: Range<Int> { machines.indices }
    var nextWakeTime: Instant? { wakeTimes.min().flatMap { $0 == .max ? nil : Instant(nanoseconds: $0) } }

    /// Whether the machine's wake time has been reached.
    func isDue(_ index: Int, at now: Instant) -> Bool { wakeTimes[index] <= now.nanoseconds }

    subscript(index: Int) -> Machine {
        get { machines[index] }
        _modify {
            yield &machines[index]
            wakeTimes[index] = machines[index].wakeTime?.nanoseconds ?? .max
        }
    }
}
