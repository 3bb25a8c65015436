public import Balancing
internal import Wire

/// Snapshots for status pages and statistics.
extension AppRegistry {
    /// The status of an app as this node's proxy sees it.
    public struct ProxyStatus: Sendable {
        /// The app's proxy settings.
        public let route: AppRoute
        /// The app's upstreams, ordered by node ID.
        public let upstreams: [UpstreamStatus]
        /// The external servers and homes used when no upstream in the cluster is available.
        public let backups: [BackupStatus]
        /// The number of requests queued until an upstream has capacity.
        public let queueLength: Int
        /// The metrics of queued and rejected requests since startup.
        public let queueMetrics: UpstreamMetrics
    }

    /// The status of an upstream in the cluster.
    public struct UpstreamStatus: Sendable {
        /// The upstream's health as the load balancer sees it.
        public let state: LoadBalancer.UpstreamState
        /// The number of this node's requests that the upstream is handling.
        public let inFlight: Int
        /// The metrics of this node's requests to the upstream since startup.
        public let metrics: UpstreamMetrics
    }

    /// The status of a backup.
    public struct BackupStatus: Sendable {
        /// The server or home.
        public let target: AppBackup
        /// Why the server is in its failure cooldown; nil if it isn't.
        public let problem: UpstreamProblem?
        /// The number of this node's requests that the server is handling.
        public let inFlight: Int
        /// The metrics of this node's requests to the server since startup.
        public let metrics: UpstreamMetrics
    }

    /// The status of each app, sorted by name.
    public var statuses: [ProxyStatus] {
        table.apps.sorted { $0.route.name < $1.route.name }.map { app in
            let upstreams = zip(app.balancer.upstreams, app.upstreams).map { state, upstream in
                UpstreamStatus(state: state, inFlight: upstream.meter.inFlight, metrics: upstream.meter.metrics)
            }
            let backups = zip(app.route.backups, app.backups).map { target, upstream in
                BackupStatus(
                    target: target, problem: upstream.meter.problem, inFlight: upstream.meter.inFlight,
                    metrics: upstream.meter.metrics)
            }
            return ProxyStatus(
                route: app.route, upstreams: upstreams, backups: backups, queueLength: app.state.queue.count,
                queueMetrics: app.state.meter.metrics)
        }
    }

    /// Whether a node of the cluster can answer for this app now, or will after the update that requests wait for.
    ///
    /// Backups don't count, because no health check watches them.
    public func canServe(_ name: String) -> Bool {
        guard let app = table.app(named: name) else { return false }
        return app.isUpdating || app.balancer.upstreams.contains { $0.problem == nil || $0.problem == .starting }
    }

    /// Reads all meters and resets their peaks.
    public func takeReadings() -> [AppStatistics.Reading] {
        table.apps.flatMap { app in
            let name = app.route.name
            let upstreams = zip(app.balancer.upstreams, app.upstreams).map { state, upstream in
                upstream.meter.takeReading(as: UpstreamKey(app: name, node: state.node), isDown: state.problem != nil)
            }
            let backups = app.backups.enumerated().map { index, upstream in
                upstream.meter.takeReading(as: .backup(index, of: name), isDown: upstream.meter.isCoolingDown)
            }
            return upstreams + backups + [app.state.meter.takeReading(as: .queue(of: name), isDown: false)]
        }
    }
}
