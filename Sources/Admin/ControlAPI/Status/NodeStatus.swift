/// The status of the reporting node.
public struct NodeStatus: Codable, Hashable, Sendable {
    /// The node ID: 32 hexadecimal digits.
    public var id: String
    /// The first eight digits of the ID.
    public var short: String
    /// The node's display name.
    public var name: String
    /// The software version.
    public var version: String
    /// The uptime, in seconds.
    public var uptimeSeconds: UInt64
    /// The node state that the status lights show, such as `leader` or `cannot_serve`.
    public var signal: String
    /// Whether the node is drained.
    public var isDraining: Bool

    /// Creates a node status.
    public init(
        id: String, short: String, name: String, version: String, uptimeSeconds: UInt64, signal: String,
        isDraining: Bool
    ) {
        self.id = id
        self.short = short
        self.name = name
        self.version = version
        self.uptimeSeconds = uptimeSeconds
        self.signal = signal
        self.isDraining = isDraining
    }

    enum CodingKeys: String, CodingKey {
        case id, short, name, version, signal
        case uptimeSeconds = "uptime_seconds"
        case isDraining = "draining"
    }
}

/// A node's health.
public struct HealthStatus: Codable, Hashable, Sendable {
    /// Whether the node is able to serve.
    public var serving: Bool
    /// The user-facing reasons why the node can't serve.
    public var reasons: [String]

    /// Creates a health status.
    public init(
        serving: Bool, reasons: [String]
    ) {
        self.serving = serving
        self.reasons = reasons
    }
}

/// Counts of the datagrams that a node dropped.
public struct DroppedDatagramStatus: Codable, Hashable, Sendable {
    /// The total number of dropped datagrams.
    public var total: UInt64
    /// The non-zero counts by reason.
    public var reasons: [String: UInt64]

    /// Creates a status from counts by reason, omitting zeros.
    public init(_ counts: [String: UInt64]) {
        (total, reasons) = (counts.values.reduce(0, &+), counts.filter { $0.value > 0 })
    }
}

/// The status of a node's web server.
public struct WebServerStatus: Codable, Hashable, Sendable {
    /// The TCP port.
    public var port: UInt16
    /// The number of requests served.
    public var requests: UInt64
    /// The number of open connections.
    public var openConnections: Int
    /// The number of connections with a request or response in flight, excluding the node's own requests. Nil from an
    /// older version.
    public var requestsInFlight: Int?

    /// Creates a web server status.
    public init(
        port: UInt16, requests: UInt64, openConnections: Int, requestsInFlight: Int? = nil
    ) {
        self.port = port
        self.requests = requests
        self.openConnections = openConnections
        self.requestsInFlight = requestsInFlight
    }

    enum CodingKeys: String, CodingKey {
        case port, requests
        case requestsInFlight = "requests_in_flight"
        case openConnections = "open_connections"
    }
}

/// The status of a node's indicator LEDs.
public struct LightStatus: Codable, Hashable, Sendable {
    /// The output device: `gpio`, `act`, `terminal` or `off`.
    public var output: String
    /// The reason why the lights don't work; nil if they do.
    public var problem: String?
    /// The end of the current quiet hours, such as `07:00`; nil outside quiet hours.
    public var quietUntil: String?
    /// The hours in which the lights stay off, such as `22:00-07:00`; nil if there are none.
    public var quiet: String?
    /// The node's local time that quiet hours follow, such as `23:14 CET`; nil without quiet hours, or if the clock
    /// isn't set.
    public var clock: String?
    /// True if quiet hours are ignored because the clock isn't set; otherwise nil.
    public var isWaitingForClock: Bool?

    /// Creates a status without quiet hours.
    public init(output: String, problem: String? = nil) {
        self.output = output
        self.problem = problem
    }

    enum CodingKeys: String, CodingKey {
        case output, problem, quiet, clock
        case quietUntil = "dark_until"
        case isWaitingForClock = "is_waiting_for_clock"
    }
}

/// The site that a node serves.
public struct SiteStatus: Codable, Hashable, Sendable {
    /// The ID of the release: 64 hexadecimal digits; nil if there is none.
    public var release: String?
    /// The release number; nil while nothing has been published in this cluster.
    public var number: UInt64?
    /// The number of files in the release.
    public var files: Int
    /// The total size of the files, in bytes.
    public var bytes: UInt64
    /// The time since the release was activated, in seconds.
    public var activatedSecondsAgo: UInt64?
    /// The reason why the directory's latest content isn't served; nil if it is.
    public var problem: String?
    /// The releases available for rollback, the current one first; nil from an older version.
    public var releases: [ReleaseStatus]?
    /// The hosts that have their own site; nil if there are none.
    public var hosts: [HostSiteStatus]?
    /// Why `releases` and `hosts` are incomplete; nil unless the node has lost its records.
    public var loss: String?
    /// The warnings and health reasons that concern only release replication: nodes serve different releases, or one
    /// lacks the newest or can't get the next. Nil if there are none.
    public var replicationProblems: [String]?
    /// The files left out of the site; nil if there are none, or from an older version.
    public var skippedFiles: SkippedFilesStatus?

    /// Creates a status with no skipped files.
    public init(
        release: String? = nil, files: Int, bytes: UInt64, activatedSecondsAgo: UInt64? = nil, problem: String? = nil
    ) {
        self.release = release
        self.files = files
        self.bytes = bytes
        self.activatedSecondsAgo = activatedSecondsAgo
        self.problem = problem
    }

    enum CodingKeys: String, CodingKey {
        case release, number, files, bytes, problem, releases, hosts, loss
        case replicationProblems = "differences"
        case skippedFiles = "left_out"
        case activatedSecondsAgo = "activated_seconds_ago"
    }
}
