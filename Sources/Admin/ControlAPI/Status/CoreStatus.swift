public import Alerting
public import Wire

/// The fields of a ``StatusReport`` that belong to no feature.
public struct CoreStatus: Codable, Hashable, Sendable {
    /// The schema version that this build writes.
    public static let currentVersion = 1

    /// The schema version of this report.
    public var version = CoreStatus.currentVersion
    /// The reporting node.
    @Boxed public var node: NodeStatus
    /// The cluster as the node sees it.
    @Boxed public var cluster: ClusterStatus
    /// The floating addresses, in the order of the configuration.
    public var floating: [FloatingStatus]
    /// The load sharing state; nil if there is no node to share with, or from an older version.
    @Boxed public var sharing: SharingStatus?
    /// The cluster's DHCP lease; nil if it has only static addresses.
    @Boxed public var lease: LeaseReport?
    /// The problems between this node and others, most severe first; nil from an older version.
    public var problems: [ClusterProblemStatus]?
    /// The pairing state; nil if pairing is disabled.
    @Boxed public var pairing: PairingReport?
    /// The site that the node serves.
    @Boxed public var site: SiteStatus
    /// The apps behind the reverse proxy; nil if there are none.
    public var apps: [AppStatus]?
    /// The TCP services at the floating addresses; nil if there are none.
    public var services: [ServiceStatus]?
    /// Whether the node is able to serve.
    public var health: HealthStatus
    /// The counts of dropped datagrams.
    public var drops: DroppedDatagramStatus
    /// The web server's status.
    @Boxed public var http: WebServerStatus
    /// Where this node serves the dashboard; nil if it doesn't.
    @Boxed public var dashboard: DashboardStatus?
    /// The status of the lights.
    @Boxed public var lights: LightStatus
    /// Whether the node thread runs at real-time priority with its memory kept resident.
    public var realTime: Bool
    /// The idle connections that detect a peer's crash; nil from an older version.
    public var lifelines: LifelineStatus?
    /// What is wrong, worst first; nil from an older version.
    public var conditions: [Condition]?
    /// The conditions and their consequences in full sentences, except what `health` and `site` say.
    public var warnings: [String]

    /// Creates a report with the current schema version.
    public init(
        node: NodeStatus, cluster: ClusterStatus, floating: [FloatingStatus], site: SiteStatus, health: HealthStatus,
        drops: DroppedDatagramStatus, http: WebServerStatus, lights: LightStatus,
        realTime: Bool,
        lifelines: LifelineStatus? = nil,
        warnings: [String]
    ) {
        self.node = node
        self.cluster = cluster
        self.floating = floating
        self.site = site
        self.health = health
        self.drops = drops
        self.http = http
        self.lights = lights
        self.realTime = realTime
        self.lifelines = lifelines
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case version, node, cluster, floating, sharing, lease, pairing, site, apps, services, health
        case drops, http, lights, lifelines, warnings
        case problems = "troubles"
        case dashboard, conditions
        case realTime = "real_time"
    }

    /// The conditions that the owner hasn't dismissed. Those of an older daemon are made from its other fields.
    public var problemList: [Condition] {
        if let conditions { return conditions.filter { !$0.isDismissed } }
        let unheld = floating.filter { !$0.isHeld }.map { Condition(.addressDown, $0.address, message: "") }
        return unheld
            + (health.reasons + [site.problem].compactMap { $0 } + warnings).map {
                Condition(
                    site.replicationProblems?.contains($0) == true ? .releaseBehind : .unknown, name: "A Pi",
                    message: $0)
            }
    }

    /// Whether there is at most advice, and this node is in service.
    public var isHealthy: Bool { exitStatus == 0 }

    /// Returns the condition with this code about the node that made the report.
    public func ownCondition(_ code: Condition.Code) -> Condition? {
        conditions?.first { $0.code == code && $0.subject == node.id }
    }

    /// The exit code of `bramble status`: 0 if healthy, 3 if nodes are only behind the others, otherwise 1.
    public var exitStatus: Int32 {
        // A drain is intended, so it is only advice. But scripts ask a node whether it is in service.
        guard !node.isDraining else { return 1 }
        let serious = problemList.filter { $0.severity != .advice }
        if serious.isEmpty { return 0 }
        return serious.allSatisfy { $0.severity == .risk && $0.code.definition.traits.contains(.replication) } ? 3 : 1
    }
}
