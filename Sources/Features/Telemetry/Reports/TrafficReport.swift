/// The time that a traffic series covers.
enum TrafficRange: String, CaseIterable, Codable, Sendable {
    /// The last hour, in steps of a minute.
    case hour
    /// The last day, in steps of 15 minutes.
    case day

    /// The length of a step in seconds.
    var stepSeconds: Int { self == .hour ? 60 : 900 }
    /// The number of steps.
    var stepCount: Int { self == .hour ? 60 : 96 }
}

/// The requests, errors and latency of all nodes over time, as returned by `bramble traffic` and `/api/traffic`.
struct TrafficReport: Codable, Hashable, Sendable {
    /// The responses to visitors in a period.
    struct Point: Codable, Hashable, Sendable {
        /// The time since the end of the period, in seconds.
        var ageSeconds: Int
        /// The number of responses.
        var requests: UInt64
        /// The number of responses with a status of 500 or more.
        var errors: UInt64
        /// The number of responses with a status from 400 to 499.
        var clientErrors: UInt64
        /// The median time to the start of a response, in milliseconds; nil without requests.
        var p50Milliseconds: Double?
        /// The 95th percentile of that time.
        var p95Milliseconds: Double?
        /// The 99th percentile of that time.
        var p99Milliseconds: Double?

        enum CodingKeys: String, CodingKey {
            case requests, errors
            case ageSeconds = "age_seconds"
            case clientErrors = "client_errors"
            case p50Milliseconds = "p50_ms"
            case p95Milliseconds = "p95_ms"
            case p99Milliseconds = "p99_ms"
        }
    }

    /// The time that the series covers.
    var range: TrafficRange
    /// The length of each point's period in seconds.
    var stepSeconds: Int
    /// One point for each step, oldest first. The last one ends now.
    var points: [Point]
    /// The whole range as one point.
    var total: Point
    /// For how long the longest-running node has counted, at most the range. Earlier points are zero for lack of data.
    var coveredSeconds: Int
    /// The names of the nodes whose traffic is missing, because they are gone, didn't answer or run an older version.
    var missingNodes: [String]

    /// Creates a report.
    init(range: TrafficRange, points: [Point], total: Point, coveredSeconds: Int, missingNodes: [String]) {
        (self.range, stepSeconds, self.points, self.total) = (range, range.stepSeconds, points, total)
        (self.coveredSeconds, self.missingNodes) = (coveredSeconds, missingNodes)
    }

    enum CodingKeys: String, CodingKey {
        case range, points, total
        case stepSeconds = "step_seconds"
        case coveredSeconds = "covered_seconds"
        case missingNodes = "missing_nodes"
    }
}

/// One node's traffic over time, which another node adds to its own.
struct TrafficSeries: Codable, Hashable, Sendable {
    /// The counts of each step, newest first: requests, errors, client errors, and the buckets of the latency
    /// histogram. Trailing zeros are left out.
    var steps: [[UInt64]]
    /// For how long the node has counted.
    var coveredSeconds: Int

    enum CodingKeys: String, CodingKey {
        case steps
        case coveredSeconds = "covered_seconds"
    }
}
