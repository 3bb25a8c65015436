/// The names that come most often among very many, in little memory: the algorithm of Misra and Gries (1982), in batches.
///
/// As long as no more than ``room`` different names have come, each count is exact. After that a count may be too low, never too
/// high, and by no more than the `kept + 1`th part of all that came: each time that something is taken away, it is the same from
/// more than `kept` names. So whoever sends a million other names can't push out one with a larger share than that.
struct HeavyHitters: Sendable {
    /// So many names are left when there were too many.
    static let retainedCount = 128
    /// So many may be here at once.
    static let capacity = 2 * retainedCount

    private(set) var counts: [String: Int] = [:]

    /// Counts a name that is here already; false if it isn't.
    mutating func incrementIfTracked(_ name: String) -> Bool {
        guard let index = counts.index(forKey: name) else { return false }
        counts.values[index] += 1
        return true
    }

    /// The name has come once more.
    mutating func add(_ name: String) {
        if incrementIfTracked(name) { return }
        counts[name] = 1
        guard counts.count > Self.capacity else { return }
        let threshold = counts.values.sorted(by: >)[Self.retainedCount]
        counts = counts.compactMapValues { $0 > threshold ? $0 - threshold : nil }
    }
}

/// The same for names that visitors bring in, of which each may bring in only some: so a scanner that tries thousands of paths doesn't
/// even make the counts inexact.
struct VisitorLimitedHeavyHitters: Sendable {
    /// A person hardly opens more pages in an hour that nobody else has opened.
    static let maxNewNamesPerVisitor: UInt8 = 100

    private(set) var names = HeavyHitters()
    /// How many each has brought in. Visitors share these by chance: where two do, the second may bring in a little less.
    private var newNameCounts = [UInt8](repeating: 0, count: 1024)

    /// A visitor has opened it, or wanted to.
    mutating func add(_ name: String, of visitor: UInt64) {
        if names.incrementIfTracked(name) { return }
        let bucket = Int(visitor % UInt64(newNameCounts.count))
        guard newNameCounts[bucket] < Self.maxNewNamesPerVisitor else { return }
        newNameCounts[bucket] += 1
        names.add(name)
    }
}
