/// What an app or one of its copies did in some time, for the visitors of all nodes.
public struct AppTrafficStats: Codable, Hashable, Sendable {
    /// Requests that were given to it.
    public var requests: UInt64 = 0
    /// Those that it hasn't answered, or only in part.
    public var failures: UInt64 = 0
    /// Failed requests that were sent again to another copy.
    public var repeated: UInt64 = 0
    /// Requests whose visitor left before the answer's end.
    public var abandoned: UInt64 = 0
    /// Answers with the status 101, as for WebSockets.
    public var upgrades: UInt64 = 0
    /// Answers with a status from 200 to 299.
    public var successes: UInt64 = 0
    /// Answers with a status from 300 to 399.
    public var redirects: UInt64 = 0
    /// Answers with a status from 400 to 499.
    public var clientErrors: UInt64 = 0
    /// Answers with a status of 500 or more.
    public var errors: UInt64 = 0
    /// Bytes of requests' bodies.
    public var receivedBytes: UInt64 = 0
    /// Bytes of answers' bodies.
    public var sentBytes: UInt64 = 0
    /// Connections that were made to it.
    public var connections: UInt64 = 0
    /// Attempts to connect that failed.
    public var failedConnections: UInt64 = 0
    /// Requests that had to wait in line. Only a whole app has any.
    public var queued: UInt64 = 0
    /// Requests that no copy could take. Only a whole app has any.
    public var turnedAway: UInt64 = 0
    /// Requests that lacked a password. Only a whole app has any.
    public var denied: UInt64 = 0
    /// Health checks.
    public var checks: UInt64 = 0
    /// Those that failed.
    public var failedChecks: UInt64 = 0
    /// How often it went down.
    public var outages: UInt64 = 0
    /// For how long it was down.
    public var downSeconds: UInt64 = 0
    /// Half of the answers began within this time; nil if there was none.
    public var medianMilliseconds: Double?
    /// The same for 95 of a hundred.
    public var p95Milliseconds: Double?
    /// The same for 99 of a hundred.
    public var p99Milliseconds: Double?
    /// How long those in line waited, on average.
    public var queueMilliseconds: Double?
    /// How long it took to connect, on average.
    public var connectMilliseconds: Double?
    /// How long it took until an answer had ended, on average.
    public var totalMilliseconds: Double?
    /// How long a check took, on average.
    public var checkMilliseconds: Double?
    /// Requests a second; only for the last ten seconds.
    public var perSecond: Double?
    /// The most that these were; only for the hour.
    public var mostPerSecond: Double?
    /// The most requests that it was answering at once; only for the hour.
    public var mostUnderWay: Int?
    /// The most that waited at once; only for a whole app's hour.
    public var mostWaiting: Int?

    /// Nothing happened.
    public init() {}

    /// How often a visitor saw an error.
    public var clientVisibleErrors: UInt64 { (failures - min(failures, repeated)) &+ errors &+ turnedAway }

    enum CodingKeys: String, CodingKey {
        case requests, failures, repeated, abandoned, upgrades, successes, redirects, errors, connections, queued,
            denied, checks, outages
        case clientErrors = "client_errors"
        case receivedBytes = "received_bytes"
        case sentBytes = "sent_bytes"
        case failedConnections = "failed_connections"
        case turnedAway = "turned_away"
        case failedChecks = "failed_checks"
        case downSeconds = "down_seconds"
        case medianMilliseconds = "median_ms"
        case p95Milliseconds = "p95_ms"
        case p99Milliseconds = "p99_ms"
        case queueMilliseconds = "queue_ms"
        case connectMilliseconds = "connect_ms"
        case totalMilliseconds = "total_ms"
        case checkMilliseconds = "check_ms"
        case perSecond = "per_second"
        case mostPerSecond = "most_per_second"
        case mostUnderWay = "most_under_way"
        case mostWaiting = "most_waiting"
    }
}
