internal import Balancing
internal import ReverseProxy
internal import Settings
internal import Wire

/// What `AppHealthMonitor` knows about the apps: their checks, the results, and what other nodes report.
struct AppHealthState {
    var configuration: Configuration?
    /// The most recent leased floating address. It outlasts the lease, so that a DHCP outage fails no check.
    var leasedAddress: IPAddress?
    var checks: [String: UpstreamHealthCheck] = [:]
    var reports: [String: UpstreamReport] = [:]
    /// The apps that have passed a health check at least once since the daemon started.
    var everHealthy: Set<String> = []
    /// The apps that an operator has drained on this node.
    var drainedApps: Set<String> = []
    /// All nodes' traffic to the apps in the last hour.
    var traffic = AppStatistics()
    /// For each app, the start of its current run of successful health checks.
    var healthySince: [String: Instant] = [:]
    /// The apps whose program is being replaced on this node.
    var updatingApps: Set<String> = []
    /// The apps that may be frozen on this node, so that a health check says nothing.
    var pausedApps: Set<String> = []
    /// This node's programs as `ProgramDeployer` reports them, without the locks.
    var deployed: [ProgramReport] = []
    var locks: [String: RestartLock] = [:]
    /// The programs that each node runs.
    var programs: [NodeID: [ProgramReport]] = [:]
    /// The last programs of nodes whose reports have timed out. Such a node may still hold a lock.
    var silentPrograms: [NodeID: (programs: [ProgramReport], since: Instant)] = [:]
    /// The ports that this node's programs were started with.
    var programPorts: [String: UInt16] = [:]

    /// The configured apps, each with the port that it has on this node.
    var apps: [Configuration.App] {
        (configuration?.programs ?? []).map { configured in
            var app = configured
            app.port = programPorts[app.name] ?? app.port
            return app
        }
    }

    /// Whether the only copy of an app whose folder follows it is being updated, or hasn't answered since it got here.
    /// A mere drain isn't enough for an update, because other nodes use a draining upstream if it is the only one.
    func isStarting(_ app: Configuration.App, ownedSince since: Instant, isHealthy: Bool, at now: Instant) -> Bool {
        let hasAnswered = reports[app.name].map { $0.problem?.isPlanned != true } ?? false
        return updatingApps.contains(app.name)
            || !isHealthy && !hasAnswered && since.duration(to: now) < app.startTimeout
    }

    /// What the nodes other than `node` report about an app's program.
    func programs(of app: String, except node: NodeID) -> [NodeID: ProgramReport] {
        programs.filter { $0.key != node }.compactMapValues { $0.first { $0.app == app } }
    }

    /// Adds the nodes that have been silent for less than two minutes to `programs(of:except:)`.
    mutating func lockPeers(of app: String, except node: NodeID, at now: Instant) -> [NodeID: ProgramReport] {
        silentPrograms = silentPrograms.filter {
            programs[$0.key] == nil && $0.value.since.duration(to: now) < .seconds(120)
        }
        let silent = silentPrograms.compactMapValues { $0.programs.first { $0.app == app } }
        return programs(of: app, except: node).merging(silent) { current, _ in current }
    }

    /// Whether `other` has the same apps, and checks them with the same requests.
    func hasSameChecks(as other: Configuration) -> Bool {
        guard let configuration else { return false }
        return configuration.programs == other.programs
            && configuration.https.redirectsHTTP == other.https.redirectsHTTP
            && configuration.floating.usesDHCP == other.floating.usesDHCP
            && configuration.healthCheckHosts(leasedAddress: nil) == other.healthCheckHosts(leasedAddress: nil)
    }

    /// Recreates the health checks, after their candidate hosts may have changed.
    mutating func rebuildChecks() {
        guard let configuration else { return }
        checks = [:]
        for app in apps {
            checks[app.name] = UpstreamHealthCheck(
                port: app.port, path: app.healthCheckPath,
                hosts: configuration.healthCheckHosts(of: app, leasedAddress: leasedAddress),
                isSecure: configuration.https.redirectsHTTP)
        }
    }
}
