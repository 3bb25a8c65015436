/// Reports the changes to the values of one kind, by comparing each state of the records with the last one.
///
/// A subscriber that skips states still ends up with the latest values.
public struct RecordSubscription<Value: RecordValue>: Sendable {
    private var previous: [RecordKey<Value>: Value] = [:]

    /// Creates a subscription whose first changes are all existing values.
    public init() {}

    /// Returns the values that differ since the last call, sorted by key. A removed value is nil.
    public mutating func changes(in records: SharedRecords) -> [(key: RecordKey<Value>, value: Value?)] {
        let current = records.values(of: Value.self)
        defer { previous = current }
        return Set(previous.keys).union(current.keys).filter { previous[$0] != current[$0] }
            .sorted { $0.id < $1.id }.map { ($0, current[$0]) }
    }
}
