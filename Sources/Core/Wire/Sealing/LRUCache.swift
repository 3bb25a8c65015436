/// A bounded dictionary that evicts the least recently used entry when it is full.
///
/// Every access gets a unique number, so eviction is deterministic and independent of dictionary order.
struct LRUCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct Entry: Sendable {
        var value: Value
        var lastAccess: UInt64
    }

    let capacity: Int
    private var entries: [Key: Entry] = [:]
    private var accessCounter: UInt64 = 0

    /// Creates an empty cache. `capacity` is raised to at least 1.
    init(capacity: Int) { self.capacity = max(1, capacity) }

    var count: Int { entries.count }

    /// Returns a value without marking it as used.
    func peek(_ key: Key) -> Value? { entries[key]?.value }

    /// Mutates a value in place and marks it as used; nil if the key is absent.
    mutating func withValue<Result>(_ key: Key, _ body: (inout Value) -> Result) -> Result? {
        guard let index = entries.index(forKey: key) else { return nil }
        accessCounter += 1
        entries.values[index].lastAccess = accessCounter
        return body(&entries.values[index].value)
    }

    /// Inserts or replaces a value. A new key evicts the least recently used entry if the cache is full.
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
