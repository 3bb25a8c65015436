/// Finds the most frequent strings in a stream with bounded memory, using a batched Misra–Gries summary (1982).
///
/// Counts are exact up to ``capacity`` distinct strings. Beyond that, a count is never too high, and too low by at most
/// 1 / (`retainedCount` + 1) of the total, because each pruning subtracts the same amount from more than
/// `retainedCount` entries. So a flood of other strings can't evict one with a larger share than that.
struct HeavyHitters: Sendable {
    /// The maximum number of entries left after pruning.
    static let retainedCount = 128
    /// The number of entries above which pruning starts.
    static let capacity = 2 * retainedCount

    private(set) var counts: [String: Int] = [:]

    /// Increments the count of a tracked name; returns false if the name isn't tracked.
    mutating func incrementIfTracked(_ name: String) -> Bool {
        guard let index = counts.index(forKey: name) else { return false }
        counts.values[index] += 1
        return true
    }

    /// Counts one occurrence of `name`.
    mutating func add(_ name: String) {
        if incrementIfTracked(name) { return }
        counts[name] = 1
        guard counts.count > Self.capacity else { return }
        let threshold = counts.values.sorted(by: >)[Self.retainedCount]
        counts = counts.compactMapValues { $0 > threshold ? $0 - threshold : nil }
    }
}

/// ``HeavyHitters`` with a limit on the new names (paths or referrers) per visitor, so that a scanner probing thousands
/// of paths doesn't make the counts inexact.
struct VisitorLimitedHeavyHitters: Sendable {
    /// A person rarely opens more pages in an hour that nobody else has opened.
    static let maxNewNamesPerVisitor: UInt8 = 100

    private(set) var names = HeavyHitters()
    /// The number of new names per visitor hash bucket. Visitors that collide share one limit.
    private var newNameCounts = [UInt8](repeating: 0, count: 1024)

    /// Counts `name`, unless it is new and the visitor has reached the limit.
    mutating func add(_ name: String, of visitor: UInt64) {
        if names.incrementIfTracked(name) { return }
        let bucket = Int(visitor % UInt64(newNameCounts.count))
        guard newNameCounts[bucket] < Self.maxNewNamesPerVisitor else { return }
        newNameCounts[bucket] += 1
        names.add(name)
    }
}
