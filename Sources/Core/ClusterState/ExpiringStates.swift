public import Wire

/// What peers report about themselves, such as the health of their apps. A report expires unless it is renewed.
///
/// Nothing is saved or acknowledged. The sender repeats its state, so a lost datagram does no harm, and the state of a
/// dead node disappears by itself.
public struct ExpiringStates<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let lifetime: Duration
    private var reports: [Key: (value: Value, receivedAt: Instant)] = [:]

    /// Creates an empty table whose reports expire after `lifetime`.
    public init(lifetime: Duration) { self.lifetime = lifetime }

    /// The reports that have not been removed yet, in no particular order.
    public var all: [(value: Value, receivedAt: Instant)] { Array(reports.values) }

    /// When the oldest report expires; nil if there is none.
    public var nextExpiry: Instant? {
        // Called for every datagram. Iterating a generic dictionary looks up its metadata, even if it is empty.
        guard !reports.isEmpty else { return nil }
        return reports.values.min { $0.receivedAt < $1.receivedAt }?.receivedAt.advanced(by: lifetime)
    }

    /// Stores a report, or renews it.
    public mutating func update(_ value: Value, for key: Key, at now: Instant) { reports[key] = (value, now) }

    /// Removes a report. Returns false if there was none.
    @discardableResult
    public mutating func remove(_ key: Key) -> Bool { reports.removeValue(forKey: key) != nil }

    /// Removes the expired reports, and returns their keys in no particular order.
    @discardableResult
    public mutating func removeExpired(at now: Instant) -> [Key] {
        let expired = reports.filter { $0.value.receivedAt.advanced(by: lifetime) <= now }.map { $0.key }
        for key in expired { reports[key] = nil }
        return expired
    }
}
