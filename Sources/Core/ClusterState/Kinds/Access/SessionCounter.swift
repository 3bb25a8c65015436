internal import Wire

/// A number about the dashboard's sessions that only grows. It is stored as its record's version, so the highest wins.
enum SessionCounter {
    /// The session clock: the full hours that the cluster has run while a session could be valid.
    case hour
    /// The hour at which the last session expires, and the clock stops.
    case lastExpiry
    /// The sessions of this role from a lower generation have ended.
    case generation(DashboardRole)

    static let kind = "session-counter"

    var recordName: String {
        switch self {
        case .hour: "\(Self.kind) hour"
        case .lastExpiry: "\(Self.kind) last-expiry"
        case .generation(let role): "\(Self.kind) generation-\(role.rawValue)"
        }
    }
}

extension SharedRecords {
    subscript(counter counter: SessionCounter) -> UInt64 { version(of: counter.recordName)?.count ?? 0 }

    /// The session clock, by which sessions expire on nodes that don't know the time.
    public var sessionHour: UInt64 { self[counter: .hour] }

    /// The hour up to which the session clock runs.
    public var lastSessionExpiry: UInt64 { self[counter: .lastExpiry] }

    /// Returns the lowest generation of a role's sessions that is still valid.
    public func sessionGeneration(_ role: DashboardRole) -> UInt64 { self[counter: .generation(role)] }
}

extension RecordReplica {
    /// Keeps the session clock running until this hour.
    public mutating func runSessionClock(until hour: UInt64) { raise(.lastExpiry, to: hour) }

    /// Advances the session clock, an hour after it showed `hour`. It is harmless if all nodes do this.
    public mutating func advanceSessionClock(from hour: UInt64) {
        raise(.hour, to: hour + 1)
        let now = records.sessionHour
        removeSignOuts { $0.expiryHour <= now }
    }

    /// Raises a counter on every node. All nodes create the same record for a value.
    mutating func raise(_ counter: SessionCounter, to value: UInt64) {
        let version = SharedRecord.Version(count: value, node: NodeID(high: 0, low: 0))
        guard value > records[counter: counter], let record = SharedRecord(counter.recordName, version, []) else {
            return
        }
        establishOrigin()
        _ = insert(record)
    }
}
