internal import Synchronization

/// A thread-safe memory budget from which cached files or request bodies reserve bytes.
final class MemoryQuota: Sendable {
    let capacity: Int
    private let available: Atomic<Int>

    init(_ bytes: Int) {
        capacity = bytes
        available = Atomic(bytes)
    }

    /// Reserves `bytes`; nil if less than `headroom` would remain.
    func reserve(_ bytes: Int, leaving headroom: Int = 0) -> MemoryReservation? {
        guard available.subtract(bytes, ordering: .relaxed).newValue >= headroom else {
            available.add(bytes, ordering: .relaxed)
            return nil
        }
        return MemoryReservation(bytes, of: self)
    }

    fileprivate func release(_ bytes: Int) { available.add(bytes, ordering: .relaxed) }
}

/// Bytes reserved from a ``MemoryQuota``, released on deinit.
final class MemoryReservation: Sendable {
    private let bytes: Int
    private let quota: MemoryQuota

    fileprivate init(_ bytes: Int, of quota: MemoryQuota) { (self.bytes, self.quota) = (bytes, quota) }

    deinit { quota.release(bytes) }
}
