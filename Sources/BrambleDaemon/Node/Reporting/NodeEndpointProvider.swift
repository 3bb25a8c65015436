internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings
internal import VRRP
internal import WebServer
internal import Wire

/// What the web server asks the node for, answered from the shared facts.
struct Endpoints {
    private let configuration: Configuration
    private let facts: Facts
    private let site: ServedSite

    init(configuration: Configuration, facts: Facts, site: ServedSite) {
        self.configuration = configuration
        self.facts = facts
        self.site = site
    }

    /// The closures that the web server calls.
    var node: NodeEndpoints {
        let (configuration, facts, site) = (configuration, facts, site)
        var endpoints = NodeEndpoints(
            nodeName: configuration.node.name,
            isInsider: { facts.now.insiders.include($0) },
            knowsTime: { WallClock.isSet },
            health: { Self.health(facts.now, site.silence) },
            isLeader: { Self.holdsState(.active, facts.now) },
            isBackup: { !Self.holdsState(.active, facts.now) && Self.holdsState(.backup, facts.now) },
            metrics: { Metrics.text(facts.now, at: MonotonicClock.now()) },
            warnings: { StatusBuilder.report(facts.now, configuration, at: MonotonicClock.now()).warnings },
            status: { Self.json(StatusBuilder.report(facts.now, configuration, at: MonotonicClock.now())) })
        endpoints.isElsewhere = { ip in
            facts.now.node?.floating.contains { $0.address.ip == ip && $0.isHeld && $0.state != .active } ?? false
        }
        return endpoints
    }

    /// How old the node's word may be: the node thread gives it twice a second at least.
    private static let freshness = Duration.seconds(2)

    private static func isFresh(_ contents: Facts.Contents) -> Bool {
        contents.seenAt.duration(to: MonotonicClock.now()) <= freshness
    }

    /// A report as JSON; what cannot be written is nothing, which no browser takes for a report.
    static func json(_ report: StatusReport) -> [UInt8] { (try? JSONText.encode(report)) ?? [] }

    /// Whether a load balancer may send visitors here. `silence` is why they get nothing at this very moment: what the node knows
    /// of that is a little older.
    static func health(_ contents: Facts.Contents, _ silence: String?) -> (serving: Bool, reason: String) {
        guard let node = contents.node else { return (false, "starting") }
        guard isFresh(contents) else { return (false, "the daemon hangs") }
        if node.isDraining { return (false, "draining") }
        guard node.health.isServing else { return (false, node.health.reasons.map(\.text).joined(separator: "; ")) }
        if let reason = node.siteAccess.reason ?? silence { return (false, reason) }
        return (true, "serving")
    }

    private static func holdsState(_ state: RouterState, _ contents: Facts.Contents) -> Bool {
        isFresh(contents) && contents.node?.floating.contains { $0.state == state } ?? false
    }
}
