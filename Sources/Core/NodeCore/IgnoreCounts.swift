/// Counts of ignored messages, by reason.
public struct IgnoreCounts: Sendable, Equatable {
    private var counts: [String: UInt64] = [:]

    /// The reasons with their counts, sorted by reason.
    public var sorted: [(reason: String, count: UInt64)] {
        counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    mutating func increment(_ reason: String) { counts[reason, default: 0] += 1 }
}
