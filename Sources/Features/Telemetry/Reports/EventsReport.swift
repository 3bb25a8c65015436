internal import ControlAPI

/// The events of all nodes, merged.
struct EventsReport: Codable, Hashable, Sendable {
    /// The events, newest first.
    var events: [ClusterEvent]
    /// The names of the nodes that are gone, didn't answer or run an older version. The others know most of their events.
    var missingNodes: [String]

    enum CodingKeys: String, CodingKey {
        case events
        case missingNodes = "missing_nodes"
    }
}
