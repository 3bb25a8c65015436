internal import ClusterState
internal import LinuxPlatform
internal import Wire

/// What is known about a node's hardware. Nil means that there is no such sensor.
struct HardwareState: Hashable, Sendable {
    /// The processor's temperature in tenths of a degree Celsius.
    var temperatureTenths: Int16?
    /// Whether the supply voltage is too low.
    var undervoltage = NodeVitals.Condition.unknown
    /// Whether the firmware slows the processor down.
    var throttling = NodeVitals.Condition.unknown
    /// The disk with the node's data.
    var card: NodeVitals.Space?
    /// The error count of the file system on that disk.
    var cardErrors: UInt32?

    /// The processor's temperature in degrees Celsius.
    var temperatureCelsius: Double? { temperatureTenths.map { Double($0) / 10 } }
}

/// Derives a node's hardware state and its lasting problems from readings that are about a second apart.
struct HardwareMonitor: Sendable {
    /// A Pi slows down from 80 °C. In thousandths of a degree.
    static let temperatureLimits = (hot: 80_000, cool: 75_000)
    /// A card is full below both limits. The share spares small disks, and the size large ones.
    static let minFreeSpace = (bytes: UInt64(200_000_000), divisor: UInt64(20))

    /// The latest state.
    private(set) var state = HardwareState()
    private var undervoltageMemory = ConditionMemory()
    private var throttlingMemory = ConditionMemory()
    /// Each drop lasts only seconds, and returns with the next load.
    private var undervoltage = Hysteresis(onAfter: .zero, offAfter: .seconds(600))
    private var heat = Hysteresis(onAfter: .seconds(10), offAfter: .seconds(120))
    /// An upload that doesn't fit fills the card only for a moment.
    private var cardFull = Hysteresis(onAfter: .seconds(30), offAfter: .seconds(10))
    private var cardUnreadable = Hysteresis(onAfter: .seconds(60), offAfter: .seconds(60))
    private var initialCardErrors: UInt32?
    private var hasCardErrors = false

    /// Creates a monitor. The problems from before a restart continue until the readings show that they are over.
    init(continuing problems: [HardwareProblem] = []) {
        (undervoltage.isOn, heat.isOn) = (problems.contains(.undervoltage), problems.contains(.heat))
        (cardFull.isOn, cardUnreadable.isOn) = (problems.contains(.cardFull), problems.contains(.cardFailing))
    }

    /// The current problems.
    var problems: HardwareProblems {
        let states: [(HardwareProblem, Bool)] = [
            (.undervoltage, undervoltage.isOn), (.heat, heat.isOn), (.cardFull, cardFull.isOn),
            (.cardFailing, cardUnreadable.isOn || hasCardErrors),
        ]
        return HardwareProblems(states.filter { $0.1 }.map { $0.0 })
    }

    /// Records the readings of one moment.
    mutating func update(_ board: BoardReading, disk: DiskReading?, isDiskReadable: Bool, at now: Instant) {
        updateBoard(board, at: now)
        state.card = disk.map { NodeVitals.Space(totalBytes: $0.totalBytes, freeBytes: $0.freeBytes) }
        state.cardErrors = disk?.errorCount
        cardUnreadable.update(isBad: !isDiskReadable, isGood: isDiskReadable, at: now)
        guard let disk else { return }
        let limit = min(Self.minFreeSpace.bytes, disk.totalBytes / Self.minFreeSpace.divisor)
        cardFull.update(isBad: disk.freeBytes < limit, isGood: disk.freeBytes >= 2 * limit, at: now)
        guard let errors = disk.errorCount else { return }
        // The count survives reboots. On a PC's disk, it may be years old.
        initialCardErrors = initialCardErrors ?? errors
        hasCardErrors = errors > (disk.isCard ? 0 : initialCardErrors ?? 0)
    }

    /// Raises `cardFull` without the delay, because the node has already stopped writing.
    mutating func markCardFull(at now: Instant) {
        cardFull.isOn = true
        cardFull.update(isBad: true, isGood: false, at: now)
    }

    private mutating func updateBoard(_ board: BoardReading, at now: Instant) {
        state.temperatureTenths = board.millidegrees.map { Int16(clamping: $0 / 100) }
        // A PC's processor may run at 95 °C by design.
        let temperature = board.isSystemOnChip ? board.millidegrees ?? 0 : 0
        heat.update(
            isBad: temperature >= Self.temperatureLimits.hot, isGood: temperature <= Self.temperatureLimits.cool,
            at: now)
        // Bit 0 is undervoltage, and bits 1 to 3 are kinds of throttling. Bits 16 to 19 say that they have occurred.
        let flags = board.firmwareFlags ?? 0
        let isLow = board.hasVoltageAlarm == true || flags & 0x1 != 0
        undervoltage.update(isBad: isLow, isGood: !isLow, at: now)
        if board.hasVoltageAlarm != nil || board.firmwareFlags != nil {
            state.undervoltage = undervoltageMemory.update(isPresent: isLow, wasPresent: flags & 0x1_0000 != 0, at: now)
        } else {
            state.undervoltage = .unknown
        }
        state.throttling =
            board.firmwareFlags == nil
            ? .unknown
            : throttlingMemory.update(isPresent: flags & 0xE != 0, wasPresent: flags & 0xE_0000 != 0, at: now)
    }
}

/// Remembers a condition that the kernel reports only for two seconds.
private struct ConditionMemory {
    private static let holdTime = Duration.seconds(60)
    private var lastSeenAt: Instant?
    private var hasOccurred = false

    mutating func update(isPresent: Bool, wasPresent: Bool, at now: Instant) -> NodeVitals.Condition {
        if isPresent { lastSeenAt = now }
        hasOccurred = hasOccurred || isPresent || wasPresent
        if let lastSeenAt, lastSeenAt.duration(to: now) < Self.holdTime { return .now }
        return hasOccurred ? .earlier : .never
    }
}
