internal import Balancing
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import ReverseProxy
internal import Wire

/// A snapshot of all apps: their upstreams as this node sees them, and the cluster-wide traffic totals.
struct AppsSnapshot: Sendable {
    var statuses: [AppRegistry.ProxyStatus] = []
    var totals: [UpstreamKey: AppStatistics.Total] = [:]
    /// The programs that each node runs.
    var programs: [NodeID: [ProgramReport]] = [:]
    /// The apps that have answered on this node, and no longer do.
    var stoppedApps: [String] = []
}

/// Builds the app section of the status report.
enum AppStatusBuilder {
    /// The status of each app. `images` has the setting `image` of those that have one.
    static func statuses(
        _ apps: AppsSnapshot, of node: NodeSnapshot, homes: LinkedHomes?, images: [String: String] = [:],
        at now: Instant
    ) -> [AppStatus] {
        let names = node.memberNames
        return apps.statuses.map { app in
            let route = app.route
            let host = AppSite.host(of: route.name)
            let release = node.site.hosts.first { $0.site == host }?.current?.edition.release
            let fullNodes = node.site.nodes.filter { release.map($0.lacksSpace) == true }.map(\.node)
            // Without an owner, the nodes on standby are those that a rollout waits for.
            let visible = app.visibleUpstreams(in: node)
            let hasOwner = visible.contains { ![.standby, .nodeUnreachable].contains($0.state.problem) }
            let upstreams = visible.filter { !hasOwner || $0.state.problem != .standby }.map { upstream in
                let upstreamState = upstream.state
                var status = AppStatus.Upstream(
                    node: "\(upstreamState.node)", name: names[upstreamState.node] ?? upstreamState.node.short,
                    state: upstreamState.problem != nil ? .down : upstreamState.isDraining ? .draining : .up,
                    sinceSeconds: upstreamState.since.elapsedSeconds(to: now),
                    problem: upstreamState.problem?.message(for: images[route.name] == nil ? route.port : nil))
                (status.requests, status.failures) = (upstream.metrics[.requests], upstream.metrics[.failures])
                if upstreamState.problem == .nodeUnreachable { status.isNodeUnreachable = true }
                let program = apps.programs[upstreamState.node]?.first { $0.app == route.name }
                status.release = shortID(program?.release)
                let lacksSpace = fullNodes.contains(upstreamState.node) && program?.release != release?.prefix
                status.failedRelease = shortID(lacksSpace ? release?.prefix : program?.failedRelease)
                if upstreamState.problem?.isPlanned == true { status.isRestarting = true }
                if program?.restart == .failed { status.hasRejectedSettings = true }
                if program?.restart == .inProgress { status.isRestarting = true }
                status.setTraffic(apps.totals[UpstreamKey(app: route.name, node: upstreamState.node)])
                return status
            }
            let backups = app.backups.enumerated().map { index, backup in
                let problem =
                    linkProblem(of: backup.target, homes, node) ?? backup.problem.map(backup.target.message)
                var status = AppStatus.Upstream(
                    node: "", name: "\(backup.target)", state: problem == nil ? .backup : .down, sinceSeconds: 0,
                    problem: problem)
                (status.requests, status.failures) = (backup.metrics[.requests], backup.metrics[.failures])
                status.setTraffic(apps.totals[.backup(index, of: route.name)])
                return status
            }
            let queue = apps.totals[.queue(of: route.name)]
            var status = AppStatus(
                name: route.name,
                routes: [route.path].compactMap { $0 } + route.hosts.sorted() + route.routes.map(\.description),
                port: route.port,
                upstreams: upstreams.sorted { NameOrder.isBefore($0.name, $1.name) } + backups,
                queueLength: queue?.inFlight ?? 0)
            (status.recent, status.lastHour) = AppTrafficStats.periods(of: apps.totals[.appTotal(route.name)])
            status.lastHour?.peakQueueLength = queue?.peakInFlight
            status.limit = route.maxInFlight < .max ? route.maxInFlight : nil
            (status.release, status.image) = (shortID(release?.prefix), images[route.name])
            if let host, status.release != nil { status.releases = node.releaseStatuses(of: host) }
            let reportingNodes = Set(app.visibleUpstreams(in: node).map(\.state.node))
            // Right after startup, the other nodes have not sent their reports yet.
            let isPastStartup = node.startedAt.elapsedSeconds(to: now) > 10
            let missing = node.members.filter { $0.state == .alive && !reportingNodes.contains($0.id) }.map(\.info.name)
            status.unconfiguredNodes = missing.isEmpty || !isPastStartup ? nil : missing.sorted(by: NameOrder.isBefore)
            return status
        }
    }

    /// Why a backup in another home can't be reached; nil if it can, or if it is a server.
    private static func linkProblem(of backup: AppBackup, _ homes: LinkedHomes?, _ node: NodeSnapshot) -> String? {
        guard case .home(let name) = backup else { return nil }
        guard homes?.isFollowing != true else { return "a home that only follows can't use another one as backup" }
        guard let home = homes?.others.first(where: { $0.name == name }) else { return "no linked home has this name" }
        return node.records[.link(to: home.id)]?.isReachable == true ? nil : backup.message(for: .nodeUnreachable)
    }

    /// The first eight hex digits of a release ID prefix; nil if the prefix is nil or 0.
    private static func shortID(_ prefix: UInt64?) -> String? {
        guard let prefix, prefix != 0 else { return nil }
        let digits = String(prefix, radix: 16)
        return String((String(repeating: "0", count: 16 - digits.count) + digits).prefix(8))
    }
}

extension AppStatus.Upstream {
    fileprivate mutating func setTraffic(_ total: AppStatistics.Total?) {
        requestsInFlight = total?.inFlight ?? 0
        (recent, lastHour) = AppTrafficStats.periods(of: total)
    }
}

extension AppTrafficStats {
    /// Splits a total into the most recent statistics and those of the last hour.
    fileprivate static func periods(of total: AppStatistics.Total?) -> (now: AppTrafficStats?, hour: AppTrafficStats?) {
        let total = total ?? AppStatistics.Total()
        var (now, hour) = (AppTrafficStats(total.recent), AppTrafficStats(total.lastHour))
        (now.perSecond, hour.peakPerSecond, hour.peakInFlight) = (total.rate, total.peakRate, total.peakInFlight)
        return (now, hour)
    }

    private init(_ metrics: UpstreamMetrics) {
        func average(_ time: UpstreamMetrics.Counter, _ count: UpstreamMetrics.Counter) -> Double? {
            metrics[count] > 0 ? Double(metrics[time] / metrics[count]) / 1000 : nil
        }
        func percentile(_ fraction: Double) -> Double? {
            metrics.latencies.microseconds(atQuantile: fraction).map { Double($0) / 1000 }
        }
        self.init()
        requests = metrics[.requests]
        failures = metrics[.failures]
        retries = metrics[.retries]
        abandoned = metrics[.abandoned]
        upgrades = metrics[.upgrades]
        successes = metrics[.successes]
        redirects = metrics[.redirects]
        clientErrors = metrics[.clientErrors]
        serverErrors = metrics[.serverErrors]
        receivedBytes = metrics[.bytesReceived]
        sentBytes = metrics[.bytesSent]
        connections = metrics[.connections]
        failedConnections = metrics[.failedConnections]
        queued = metrics[.queued]
        rejected = metrics[.rejected]
        unauthorized = metrics[.unauthorized]
        checks = metrics[.checks]
        failedChecks = metrics[.failedChecks]
        outages = metrics[.outages]
        downSeconds = metrics[.downTime] / 1_000_000
        (medianMilliseconds, p95Milliseconds, p99Milliseconds) = (percentile(0.5), percentile(0.95), percentile(0.99))
        (queueMilliseconds, connectMilliseconds) = (average(.queueTime, .queued), average(.connectTime, .connections))
        (totalMilliseconds, checkMilliseconds) = (average(.totalTime, .completed), average(.checkTime, .checks))
    }
}

extension AppRegistry.ProxyStatus {
    /// The upstreams to show in reports. Leaves out those of nodes that were forgotten or have come back without the
    /// app.
    func visibleUpstreams(in node: NodeSnapshot) -> [AppRegistry.UpstreamStatus] {
        upstreams.filter { upstream in
            upstream.state.problem != .nodeUnreachable
                || node.members.contains { $0.id == upstream.state.node && $0.state != .alive && !$0.info.isForgotten }
        }
    }
}
