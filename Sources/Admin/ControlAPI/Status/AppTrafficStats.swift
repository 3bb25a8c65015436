/// Traffic statistics of an app or one of its upstreams over a time window, summed over all nodes.
public struct AppTrafficStats: Codable, Hashable, Sendable {
    /// Requests forwarded.
    public var requests: UInt64 = 0
    /// Requests that got no response or an incomplete one.
    public var failures: UInt64 = 0
    /// Failed requests that were retried on another upstream.
    public var retries: UInt64 = 0
    /// Requests whose client disconnected before the response ended.
    public var abandoned: UInt64 = 0
    /// Responses with status 101, such as WebSocket upgrades.
    public var upgrades: UInt64 = 0
    /// Responses with a 2xx status.
    public var successes: UInt64 = 0
    /// Responses with a 3xx status.
    public var redirects: UInt64 = 0
    /// Responses with a 4xx status.
    public var clientErrors: UInt64 = 0
    /// Responses with a status of 500 or more.
    public var serverErrors: UInt64 = 0
    /// Request body bytes.
    public var receivedBytes: UInt64 = 0
    /// Response body bytes.
    public var sentBytes: UInt64 = 0
    /// Upstream connections opened.
    public var connections: UInt64 = 0
    /// Failed connection attempts.
    public var failedConnections: UInt64 = 0
    /// Requests that had to wait in the queue. Counted per app, not per upstream.
    public var queued: UInt64 = 0
    /// Requests rejected because no upstream could take them. Counted per app, not per upstream.
    public var rejected: UInt64 = 0
    /// Requests denied for lack of a password. Counted per app, not per upstream.
    public var unauthorized: UInt64 = 0
    /// Health checks run.
    public var checks: UInt64 = 0
    /// Failed health checks.
    public var failedChecks: UInt64 = 0
    /// Transitions from up to down.
    public var outages: UInt64 = 0
    /// Total downtime in seconds.
    public var downSeconds: UInt64 = 0
    /// The median time to the start of a response; nil without responses.
    public var medianMilliseconds: Double?
    /// The 95th percentile of the time to the start of a response.
    public var p95Milliseconds: Double?
    /// The 99th percentile of the time to the start of a response.
    public var p99Milliseconds: Double?
    /// The mean waiting time of queued requests.
    public var queueMilliseconds: Double?
    /// The mean time to connect.
    public var connectMilliseconds: Double?
    /// The mean time to the end of a response.
    public var totalMilliseconds: Double?
    /// The mean duration of a health check.
    public var checkMilliseconds: Double?
    /// Requests per second; only in the ten-second window.
    public var perSecond: Double?
    /// The peak of `perSecond`; only in the one-hour window.
    public var peakPerSecond: Double?
    /// The peak number of in-flight requests; only in the one-hour window.
    public var peakInFlight: Int?
    /// The peak queue length; only in a whole app's one-hour window.
    public var peakQueueLength: Int?

    /// Creates empty statistics.
    public init() {}

    /// The errors that clients saw: failures that weren't retried, 5xx responses and rejected requests.
    public var clientVisibleErrors: UInt64 { (failures - min(failures, retries)) &+ serverErrors &+ rejected }

    enum CodingKeys: String, CodingKey {
        case requests, failures, abandoned, upgrades, successes, redirects, connections, queued, checks, outages
        case retries = "repeated"
        case serverErrors = "errors"
        case unauthorized = "denied"
        case clientErrors = "client_errors"
        case receivedBytes = "received_bytes"
        case sentBytes = "sent_bytes"
        case failedConnections = "failed_connections"
        case rejected = "turned_away"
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
        case peakPerSecond = "most_per_second"
        case peakInFlight = "most_under_way"
        case peakQueueLength = "most_waiting"
    }
}
