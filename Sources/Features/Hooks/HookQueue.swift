internal import Wire

/// The queue of pending hooks. Hooks of one address run serially, and a new call replaces a pending one, whose state is
/// outdated. So each address has at most one running and one pending hook.
struct HookQueue: Sendable {
    private var pending: [HookCall] = []
    private var running: Set<IPAddress> = []
    /// The number of calls replaced by a later one before they ran.
    private(set) var supersededCount: UInt64 = 0

    /// The maximum number of hooks running at once, for different addresses.
    static let maxConcurrent = 8

    var isEmpty: Bool { pending.isEmpty && running.isEmpty }

    /// Adds a call, replacing a pending one for the same address.
    mutating func add(_ call: HookCall) {
        if let index = pending.firstIndex(where: { $0.address == call.address }) {
            pending.remove(at: index)
            supersededCount += 1
        }
        pending.append(call)
    }

    /// Dequeues the next call that may run now. It counts as running until `markFinished`.
    mutating func next() -> HookCall? {
        guard running.count < Self.maxConcurrent,
            let index = pending.firstIndex(where: { !running.contains($0.address) })
        else { return nil }
        let call = pending.remove(at: index)
        running.insert(call.address)
        return call
    }

    /// Records that this address's hook has finished.
    mutating func markFinished(_ address: IPAddress) { running.remove(address) }
}
