internal import LinuxPlatform
internal import Settings
internal import Wire

/// Schedules the repairs of the state files and the refills of the reserve. It runs between the writes of
/// `NodeFileWriter`, in that worker.
struct StateMaintenance {
    /// How often the files are checked, so that one copy is repaired before the other is damaged too.
    private static let repairInterval = Duration.seconds(60)
    private static let passesPerCacheEviction = 60

    private let files: NodeFiles
    private let onRepair: (StateRepair) -> Void
    private var repairAt = Instant.zero
    private var passCount = 0

    init(_ files: NodeFiles, onRepair: @escaping (StateRepair) -> Void) {
        self.files = files
        self.onRepair = onRepair
    }

    /// When the next repair or refill is due.
    var nextDeadline: Instant { min(repairAt, MonotonicClock.now().advanced(by: StateReserve.refillInterval)) }

    func refillReserve() { StateReserve(dataDirectory: files.directory).fill() }

    /// A repair is also due at a stop: the next start may be that of an earlier version, which reads no copies.
    mutating func repairIfDue(isStopping: Bool) {
        guard isStopping || repairAt <= MonotonicClock.now() else { return }
        let repair = StateRepair(files, fromMemory: true)
        onRepair(repair)
        if isStopping, repair.isComplete { PairingReset(files).recordStop() }
        passCount += 1
        if passCount.isMultiple(of: Self.passesPerCacheEviction) { repair.evictCache() }
        repairAt = MonotonicClock.now().advanced(by: Self.repairInterval)
    }
}
