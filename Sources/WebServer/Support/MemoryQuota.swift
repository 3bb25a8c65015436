internal import Synchronization

/// An amount of memory from which cached files, or request bodies, take their share.
final class MemoryQuota: Sendable {
    let capacity: Int
    private let available: Atomic<Int>

    init(_ bytes: Int) {
        capacity = bytes
        available = Atomic(bytes)
    }

    /// Takes a part of it; nil if less than `reserve` would be left.
    func reserve(_ bytes: Int, leaving headroom: Int = 0) -> MemoryReservation? {
        guard available.subtract(bytes, ordering: .relaxed).newValue >= headroom else {
            available.add(bytes, ordering: .relaxed)
            return nil
        }
        return MemoryReservation(bytes, of: self)
    }

    fileprivate func release(_ bytes: Int) { available.add(bytes, ordering: .relaxed) }
}

/// A part of the allowance, which comes back at the end of its life.
final class MemoryReservation: Sendable {
    private let bytes: Int
    private let quota: MemoryQuota

    fileprivate init(_ bytes: Int, of quota: MemoryQuota) { (self.bytes, self.quota) = (bytes, quota) }

    deinit { quota.release(bytes) }
}
