internal import ControlAPI

/// A request of `bramble vitals`, `bramble traffic` or `bramble events`.
struct TelemetryRequest: Codable, Hashable, Sendable {
    /// What to return.
    enum Action: String, Codable, Hashable, Sendable {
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
    static let defaultLimit = 200
    /// How many events can be requested.
    static let limits = 1...1000
    /// The maximum number of IDs in `knownEvents`, so that the request fits into a line.
    static let maxKnownEvents = 200

    /// What to return.
    var action: Action
    /// The time that the traffic covers; nil for an hour.
    var range: TrafficRange?
    /// The maximum number of events; nil for the default.
    var limit: Int?
    /// The names of the kinds of events to return; nil for all. Unknown names match nothing.
    var kinds: [String]?
    /// The maximum age of the events.
    var maxAgeSeconds: UInt32?
    /// The IDs of the events that the sender has already, concatenated.
    var knownEvents: String?

    /// Creates a request.
    init(
        _ action: Action, range: TrafficRange? = nil, limit: Int? = nil, kinds: [ClusterEvent.Kind]? = nil,
        maxAgeSeconds: UInt32? = nil
    ) {
        (self.action, self.range, self.limit) = (action, range, limit)
        (self.kinds, self.maxAgeSeconds) = (kinds?.map(\.rawValue), maxAgeSeconds)
    }

    /// Whether the receiver answers without asking other nodes.
    var isLocal: Bool { action == .localTraffic || action == .localEvents }

    enum CodingKeys: String, CodingKey {
        case action, range, limit, kinds
        case maxAgeSeconds = "max_age_seconds"
        case knownEvents = "known"
    }
}

extension TelemetryRequest: ControlOperation {
    /// The part that the action asks for. Its fields stand beside `ok`.
    struct Output: Codable, Hashable, Sendable {
        var vitals: VitalsReport?
        var traffic: TrafficReport?
        var series: TrafficSeries?
        var events: EventsReport?
    }

    static let signature = Signature.nested("telemetry")

    var permissions: [Permission] { isLocal ? [.group, .peers] : [.group] }

    func validate() throws(Refusal) {
        guard !Self.limits.contains(limit ?? 1) else { return }
        throw Refusal("the \"limit\" must be from 1 to \(Self.limits.upperBound)")
    }
}
