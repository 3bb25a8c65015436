/// The node that answers.
public struct NodeStatus: Codable, Hashable, Sendable {
    /// Its ID: 32 hexadecimal digits.
    public var id: String
    /// The first eight digits of the ID.
    public var short: String
    /// Its name for people.
    public var name: String
    /// The version of its software.
    public var version: String
    /// How long it has been running, in seconds.
    public var uptimeSeconds: UInt64
    /// What its lights say, such as `leader` or `cannot_serve`.
    public var signal: String
    /// Whether it has been taken out of service.
    public var isDraining: Bool

    /// All of it.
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

/// Whether a node may serve.
public struct HealthStatus: Codable, Hashable, Sendable {
    /// Whether it may.
    public var serving: Bool
    /// Why not, for people.
    public var reasons: [String]

    /// All of it.
    public init(
        serving: Bool, reasons: [String]
    ) {
        self.serving = serving
        self.reasons = reasons
    }
}

/// Datagrams that a node dropped.
public struct DroppedDatagramStatus: Codable, Hashable, Sendable {
    /// How many in all.
    public var total: UInt64
    /// How many for each reason; only those above 0.
    public var reasons: [String: UInt64]

    /// All of it.
    public init(
        total: UInt64, reasons: [String: UInt64]
    ) {
        self.total = total
        self.reasons = reasons
    }

    /// The counts for each reason; those of 0 are left out.
    public init(_ counts: [String: UInt64]) {
        self.init(total: counts.values.reduce(0, &+), reasons: counts.filter { $0.value > 0 })
    }
}

/// A node's web server.
public struct WebServerStatus: Codable, Hashable, Sendable {
    /// Its TCP port.
    public var port: UInt16
    /// How many requests it has answered.
    public var requests: UInt64
    /// How many connections are open.
    public var openConnections: Int
    /// On how many of them a request or its response is under way; the node's own requests are not counted. Nil from a
    /// version that does not tell.
    public var requestsInFlight: Int?

    /// All of it.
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

/// A node's lights.
public struct LightStatus: Codable, Hashable, Sendable {
    /// What shows them: `gpio`, `act`, `terminal` or `off`.
    public var output: String
    /// Why they show nothing; nil if they do.
    public var problem: String?
    /// When the quiet hours end that keep them dark now, such as `07:00`; nil if none do.
    public var darkUntil: String?
    /// The quiet hours, such as `22:00-07:00`; nil if there are none.
    public var quiet: String?
    /// What time it is where the node takes itself to be, such as `23:14 CET`, by which quiet hours go; nil without them, or
    /// if the clock has not been set.
    public var clock: String?
    /// Whether there are quiet hours that don't count, because the clock has not been set; nil if not.
    public var isWaitingForClock: Bool?

    /// Lights without quiet hours.
    public init(output: String, problem: String? = nil) {
        self.output = output
        self.problem = problem
    }

    enum CodingKeys: String, CodingKey {
        case output, problem, quiet, clock
        case darkUntil = "dark_until"
        case isWaitingForClock = "is_waiting_for_clock"
    }
}

/// The site that a node serves.
public struct SiteStatus: Codable, Hashable, Sendable {
    /// The ID of the release: 64 hexadecimal digits; nil if there is none.
    public var release: String?
    /// The number under which it was published; nil while nobody has published in this cluster.
    public var number: UInt64?
    /// How many files it has.
    public var files: Int
    /// How many bytes they have.
    public var bytes: UInt64
    /// How long it has been served, in seconds.
    public var activatedSecondsAgo: UInt64?
    /// Why the directory's newest content is not served; nil if it is.
    public var problem: String?
    /// The releases that can be gone back to, the current one first; nil from a version that keeps no list.
    public var releases: [ReleaseStatus]?
    /// The sites of hosts that have one of their own; nil if there are none.
    public var hosts: [HostSiteStatus]?
    /// Which of the warnings, and of the reasons not to serve, say that nodes serve different releases, or that one lacks the newest
    /// or can't get the next; nil if none does.
    public var differences: [String]?
    /// What the directory has and the site has not; nil if nothing, or from a version that does not tell.
    public var leftOut: SkippedFilesStatus?

    /// A site with all of its directory's files.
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
        case release, number, files, bytes, problem, releases, hosts, differences
        case leftOut = "left_out"
        case activatedSecondsAgo = "activated_seconds_ago"
    }
}
