/// A request of `bramble vitals`, `bramble traffic` or `bramble events`.
public struct TelemetryRequest: Codable, Hashable, Sendable {
    /// What to return.
    public enum Action: String, Codable, Hashable, Sendable {
        /// The vitals of all nodes.
        case vitals
        /// The traffic of all nodes in `range`.
        case traffic
        /// The events of all nodes.
        case events
        /// The receiver's part of `traffic`.
        case localTraffic = "local_traffic"
        /// The receiver's part of `events`.
        case localEvents = "local_events"
    }

    /// How many events are returned by default.
    public static let defaultLimit = 200
    /// How many events can be requested.
    public static let limits = 1...1000
    /// The maximum number of IDs in `knownEvents`, so that the request fits into a line.
    public static let maxKnownEvents = 200

    /// What to return.
    public var action: Action
    /// The time that the traffic covers; nil for an hour.
    public var range: TrafficRange?
    /// The maximum number of events; nil for the default.
    public var limit: Int?
    /// The names of the kinds of events to return; nil for all. Unknown names match nothing.
    public var kinds: [String]?
    /// The maximum age of the events.
    public var maxAgeSeconds: UInt32?
    /// The IDs of the events that the sender has already, concatenated.
    public var knownEvents: String?

    /// Creates a request.
    public init(
        _ action: Action, range: TrafficRange? = nil, limit: Int? = nil, kinds: [ClusterEvent.Kind]? = nil,
        maxAgeSeconds: UInt32? = nil
    ) {
        (self.action, self.range, self.limit) = (action, range, limit)
        (self.kinds, self.maxAgeSeconds) = (kinds?.map(\.rawValue), maxAgeSeconds)
    }

    /// Whether the receiver answers without asking other nodes.
    public var isLocal: Bool { action == .localTraffic || action == .localEvents }

    /// Why the request is invalid; nil if it is valid.
    var problem: String? {
        Self.limits.contains(limit ?? 1) ? nil : "the \"limit\" must be from 1 to \(Self.limits.upperBound)"
    }

    enum CodingKeys: String, CodingKey {
        case action, range, limit, kinds
        case maxAgeSeconds = "max_age_seconds"
        case knownEvents = "known"
    }
}

/// One node's traffic over time, which another node adds to its own.
public struct TrafficSeries: Codable, Hashable, Sendable {
    /// The counts of each step, newest first: requests, errors, client errors, and the buckets of the latency
    /// histogram. Trailing zeros are left out.
    public var steps: [[UInt64]]
    /// For how long the node has counted.
    public var coveredSeconds: Int

    /// Creates a series.
    public init(steps: [[UInt64]], coveredSeconds: Int) { (self.steps, self.coveredSeconds) = (steps, coveredSeconds) }

    enum CodingKeys: String, CodingKey {
        case steps
        case coveredSeconds = "covered_seconds"
    }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension TelemetryRequest: ControlOperation {
    public static let signature = Signature.nested("telemetry")

    public var permissions: [Permission] { isLocal ? [.group, .peers] : [.group] }

    public func validate() throws(Refusal) { if let problem { throw Refusal(problem) } }
}
