internal import ControlAPI
internal import NodeCore
internal import Wire

/// Delays the acknowledgement of a change to the shared records until the running nodes have it on their disks.
struct ConfirmationQueue {
    typealias Completion = (StorageReceipt) -> Void

    private struct Entry {
        let start: Instant
        let awaitsActivation: Bool
        let completion: Completion
        var deadline: Instant
        /// The digests of the states that include the change. Other records may change while a slow disk writes.
        var digests: Set<UInt64> = []
    }

    private var pending: [Entry] = []

    /// How long to wait for the other nodes if one has stored the change. Older clients give up after three seconds.
    static let timeout = Duration.milliseconds(2500)

    var isEmpty: Bool { pending.isEmpty }
    var nextDeadline: Instant? { pending.lazy.map(\.deadline).min() }

    /// - Parameter awaitsActivation: Whether the change is a release, which gets its record when it goes live.
    mutating func add(at now: Instant, awaitsActivation: Bool = false, _ completion: @escaping Completion) {
        let deadline = now.advanced(by: Self.timeout)
        pending.append(
            Entry(start: now, awaitsActivation: awaitsActivation, completion: completion, deadline: deadline))
    }

    /// Completes the entries whose result is final, or whose timeout has expired.
    mutating func respond(with progress: ReplicationProgress, at now: Instant) {
        pending = pending.compactMap { entry in
            var entry = entry
            let hasRecord = !entry.digests.isEmpty || !(entry.awaitsActivation && progress.isActivating)
            if hasRecord { entry.digests.insert(progress.digest) }
            let receipt = progress.receipt(for: entry.digests)
            let isWriting = hasRecord && receipt.stored.isEmpty && !receipt.silent.isEmpty
            entry.deadline = entry.start.advanced(by: isWriting ? Persistence.timeout : Self.timeout)
            guard receipt.isFinal || entry.deadline <= now else { return entry }
            entry.completion(receipt)
            return nil
        }
    }
}
