/// The status of an app and its upstreams, as one node sees them.
public struct AppStatus: Codable, Hashable, Sendable {
    /// The running instance of the app on one node, or a backup server outside the cluster.
    public struct Upstream: Codable, Hashable, Sendable {
        /// Whether an upstream receives requests.
        public enum State: String, CaseIterable, Codable, Sendable {
            /// Healthy and receiving requests.
            case up
            /// Unhealthy and receiving no requests.
            case down
            /// Drained, either on its own or with its node.
            case draining
            /// Receives requests only if no upstream in the cluster can serve them.
            case backup
        }

        /// The node's ID; empty for a server outside the cluster.
        public var node: String
        /// The node's name, or the server's address.
        public var name: String
        /// The current state.
        public var state: State
        /// The time in the current state, in seconds.
        public var sinceSeconds: UInt64
        /// The upstream's problem; nil if there is none.
        public var problem: String?
        /// The number of requests that this node has forwarded to the upstream.
        public var requests: UInt64 = 0
        /// The number of those requests that failed.
        public var failures: UInt64 = 0
        /// The number of requests in flight at the upstream, from all nodes.
        public var requestsInFlight = 0
        /// The ID prefix of the running program's release; nil if the program wasn't published.
        public var release: String?
        /// The ID prefix of a release that failed its health check on this upstream; nil for none.
        public var failedRelease: String?
        /// True if the program failed with the app's new `env`, `port` or `memory`, and runs with the old; otherwise nil.
        public var hasRejectedSettings: Bool?
        /// True while the program is out of service for an update, or for the rollback of one; otherwise nil.
        public var isRestarting: Bool?
        /// The statistics of the last hour, summed over all nodes; nil from an older version.
        public var lastHour: AppTrafficStats?
        /// The statistics of the last ten seconds.
        public var recent: AppTrafficStats?
        /// True if the upstream's node is off or unreachable; otherwise nil.
        public var isNodeUnreachable: Bool?

        /// Creates an upstream without statistics.
        public init(node: String, name: String, state: State, sinceSeconds: UInt64, problem: String? = nil) {
            (self.node, self.name, self.state) = (node, name, state)
            (self.sinceSeconds, self.problem) = (sinceSeconds, problem)
        }

        enum CodingKeys: String, CodingKey {
            case node, name, state, problem, requests, failures, release
            case lastHour = "hour"
            case recent = "now"
            case isNodeUnreachable = "absent"
            case sinceSeconds = "since_seconds"
            case requestsInFlight = "under_way"
            case failedRelease = "refused_release"
            case hasRejectedSettings = "refused_settings"
            case isRestarting = "restarting"
        }
    }

    /// The app's name in the configuration.
    public var name: String
    /// The paths and hosts routed to the app.
    public var routes: [String]
    /// The port that the app listens on, on each node.
    public var port: UInt16
    /// The container image in the settings; nil for none.
    public var image: String?
    /// The upstreams sorted by node name, followed by the backup servers.
    public var upstreams: [Upstream]
    /// The ID prefix of the release that all nodes should run; nil if no program was published.
    public var release: String?
    /// The program's releases, the current one first; nil if there are none.
    public var releases: [ReleaseStatus]?
    /// The nodes whose configuration lacks the app; nil if there are none.
    public var unconfiguredNodes: [String]?
    /// The number of requests queued on all nodes for an upstream with free capacity.
    public var queueLength: Int?
    /// The maximum number of concurrent requests from each node to one upstream; nil for no limit.
    public var limit: Int?
    /// The statistics of the last hour for all upstreams and backups; nil from an older version.
    public var lastHour: AppTrafficStats?
    /// The statistics of the last ten seconds.
    public var recent: AppTrafficStats?

    /// Creates a status without releases and statistics.
    public init(name: String, routes: [String], port: UInt16, upstreams: [Upstream], queueLength: Int? = nil) {
        (self.name, self.routes, self.port) = (name, routes, port)
        (self.upstreams, self.queueLength) = (upstreams, queueLength)
    }

    enum CodingKeys: String, CodingKey {
        case name, port, image, release, releases, limit
        case routes = "places"
        case upstreams = "copies"
        case unconfiguredNodes = "missing"
        case queueLength = "waiting"
        case lastHour = "hour"
        case recent = "now"
    }
}
