internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Releases
internal import Synchronization
internal import Wire

/// Checks that the object store's disk is readable, in a `Worker`, because a failing SD card can block a read
/// indefinitely. Callers never wait: an overdue read is itself a result.
final class StoreProbe: Sendable {
    private struct State {
        /// When the read in progress started; nil if there is none.
        var readStartedAt: Instant?
        /// The error of the last finished read.
        var problem: StoreError?
        var isWritable = true
        var isStopping = false
    }

    /// How long a read may take. SD cards stall for a second or two during their internal housekeeping.
    static let timeout = Duration.seconds(3)
    /// With less free space, the disk counts as full.
    static let minFreeBytes: UInt64 = 1 << 20

    private let directory: String?
    private let read: @Sendable () -> StoreError?
    private let state = Mutex(State())
    private let readRequested: EventFD
    /// Signalled whenever a read finishes.
    let readFinished: EventFD

    /// Starts the worker. `read` returns its error, or nil on success. `directory` is checked for ``isWritable``.
    init(directory: String? = nil, read: @escaping @Sendable () -> StoreError?) throws(SystemError) {
        (self.directory, self.read) = (directory, read)
        readRequested = try EventFD()
        readFinished = try EventFD()
        try Worker(name: "bramble-card", watching: readRequested.descriptor) { [self] in readIfRequested() }
    }

    /// Creates a probe that reads from this store. Each read also calls `inspect`, which may wait for the same disk.
    convenience init(_ store: ObjectStore, inspect: @escaping @Sendable () -> Void = {}) throws(SystemError) {
        try self.init(directory: store.path) {
            inspect()
            do throws(StoreError) {
                try store.probe()
                return nil
            } catch {
                return error
            }
        }
    }

    /// Whether the disk was neither read-only nor full at the last read.
    var isWritable: Bool { state.withLock { $0.isWritable } }

    /// Starts a read. Returns false if one is already in progress.
    func startRead() -> Bool {
        let isIdle = state.withLock { state in
            guard state.readStartedAt == nil else { return false }
            state.readStartedAt = MonotonicClock.now()
            return true
        }
        if isIdle { readRequested.signal() }
        return isIdle
    }

    /// Whether the read in progress has exceeded `timeout`.
    func isSlow(at now: Instant) -> Bool {
        state.withLock { $0.readStartedAt }.map { $0.duration(to: now) > Self.timeout } ?? false
    }

    /// Returns why the store keeps the node from serving; nil if it is healthy.
    func unhealthyReason(at now: Instant) -> Health.Reason? {
        if isSlow(at: now) { return .storeSlow(Self.slowReadMessage) }
        return state.withLock { $0.problem }.map { .storeUnreadable("\($0)") }
    }

    /// Whether the last read points to a fault of the disk.
    func isDiskAtFault(at now: Instant) -> Bool {
        isSlow(at: now) || state.withLock { $0.problem }?.isOutOfDescriptors == false
    }

    /// Tells the worker to stop after the read in progress, without waiting for it.
    func stop() {
        state.withLock { $0.isStopping = true }
        readRequested.signal()
    }

    private static let slowReadMessage =
        "the card hasn't answered for more than \(timeout.components.seconds) s, so visitors would have to wait. "
        + "This node serves the site again as soon as the card answers. If this happens often, check `dmesg` and "
        + "replace the card."

    private func readIfRequested() -> Worker.Next {
        guard readRequested.clear() else { return .wait(until: nil) }
        if state.withLock({ $0.isStopping }) { return .stop }
        let problem = read()
        let isWritable = directory.map {
            access($0, W_OK) == 0 && Directory.freeBytes(in: $0) ?? .max >= Self.minFreeBytes
        }
        state.withLock {
            $0.readStartedAt = nil
            ($0.problem, $0.isWritable) = (problem, isWritable ?? true)
        }
        readFinished.signal()
        return .wait(until: nil)
    }
}
