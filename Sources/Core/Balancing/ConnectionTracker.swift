/// Finds the long-lived connections in periodic scans of all open ones.
public struct ConnectionTracker: Sendable {
    /// The connections of the last scan, oldest first.
    private var known: [ClientConnection] = []

    /// Creates a tracker that has seen no scan.
    public init() {}

    /// Whether the last scan found no connection.
    public var isEmpty: Bool { known.isEmpty }

    /// Records a scan, and returns the connections that the previous one has also found, oldest first.
    public mutating func update(open: Set<ClientConnection>) -> [ClientConnection] {
        let lasting = known.filter(open.contains)
        known = lasting + open.subtracting(lasting)
        return lasting
    }
}
