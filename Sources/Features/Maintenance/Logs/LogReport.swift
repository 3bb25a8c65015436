internal import ControlAPI

/// The latest log lines of one or all nodes.
struct LogReport: Codable, Hashable, Sendable {
    /// The lines, oldest first.
    var lines: [LogLine]
    /// The nodes whose lines are missing.
    var missing: [NodeFailure] = []
    /// The number of nodes that have answered.
    var answeredCount = 1
    /// The reporting node's Unix time in milliseconds. The times of all lines are by this clock.
    var nowMilliseconds: Int64

    enum CodingKeys: String, CodingKey {
        case lines, missing
        case answeredCount = "answered"
        case nowMilliseconds = "now_ms"
    }
}
