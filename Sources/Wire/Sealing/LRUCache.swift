/// A table with a limit: when it is full, what has gone unused for longest makes room.
///
/// Each use gets a number of its own, so what goes never depends on the order of a dictionary.
struct LRUCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct Entry: Sendable {
        var value: Value
        var lastAccess: UInt64
    }

    let capacity: Int
    private var entries: [Key: Entry] = [:]
    private var accessCounter: UInt64 = 0

    /// An empty table for at most `limit` values, at least one.
    init(capacity: Int) { self.capacity = max(1, capacity) }

    var count: Int { entries.count }

    /// Looks without counting as a use.
    func peek(_ key: Key) -> Value? { entries[key]?.value }

    /// Changes a value in place, which counts as a use; nil if there is none.
    mutating func withValue<Result>(_ key: Key, _ body: (inout Value) -> Result) -> Result? {
        guard let index = entries.index(forKey: key) else { return nil }
        accessCounter += 1
        entries.values[index].lastAccess = accessCounter
        return body(&entries.values[index].value)
    }

    /// Puts a value in, in the place of one with the same key, or else of the longest unused if the table is full.
    mutating func insert(_ value: Value, for key: Key) {
        if entries[key] == nil, entries.count >= capacity { evictLeastRecentlyUsed() }
        accessCounter += 1
        entries[key] = Entry(value: value, lastAccess: accessCounter)
    }

    mutating func removeAll() { entries.removeAll() }

    private mutating func evictLeastRecentlyUsed() {
        guard let oldest = entries.min(by: { $0.value.lastAccess < $1.value.lastAccess }) else { return }
        entries[oldest.key] = nil
    }
}
