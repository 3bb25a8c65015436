internal import Synchronization

/// An amount of memory from which cached files, or request bodies, take their share.
final class MemoryAllowance: Sendable {
    let capacity: Int
    private let left: Atomic<Int>

    init(_ bytes: Int) {
        capacity = bytes
        left = Atomic(bytes)
    }

    /// Takes a part of it; nil if less than `reserve` would be left.
    func take(_ bytes: Int, leaving reserve: Int = 0) -> MemoryShare? {
        guard left.subtract(bytes, ordering: .relaxed).newValue >= reserve else {
            left.add(bytes, ordering: .relaxed)
            return nil
        }
        return MemoryShare(bytes, of: self)
    }

    fileprivate func giveBack(_ bytes: Int) { left.add(bytes, ordering: .relaxed) }
}

/// A part of the allowance, which comes back at the end of its life.
final class MemoryShare: Sendable {
    private let bytes: Int
    private let allowance: MemoryAllowance

    fileprivate init(_ bytes: Int, of allowance: MemoryAllowance) { (self.bytes, self.allowance) = (bytes, allowance) }

    deinit { allowance.giveBack(bytes) }
}
