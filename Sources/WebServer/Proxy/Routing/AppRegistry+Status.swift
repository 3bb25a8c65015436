public import Balancing
public import Wire

/// What status pages and statistics learn of the apps.
extension AppRegistry {
    /// What is known of an app.
    public struct ProxyStatus: Sendable {
        /// Which app.
        public let route: AppRoute
        /// Its copies, in the order of their nodes.
        public let upstreams: [UpstreamStatus]
        /// The servers that answer if no copy can.
        public let backups: [BackupStatus]
        /// How many requests wait until a copy has room for them.
        public let queueLength: Int
        /// What was counted of requests that no copy had, since the start.
        public let queueMetrics: UpstreamMetrics
    }

    /// What is known of a copy.
    public struct UpstreamStatus: Sendable {
        /// How it is.
        public let state: LoadBalancer.UpstreamState
        /// How many requests of this node's visitors it is answering.
        public let inFlight: Int
        /// What it has done for them since the start.
        public let metrics: UpstreamMetrics
    }

    /// What is known of a server outside the cluster.
    public struct BackupStatus: Sendable {
        /// Its address.
        public let origin: WebOrigin
        /// Why it gets no requests for a moment; nil if it does.
        public let problem: UpstreamProblem?
        /// How many requests of this node's visitors it is answering.
        public let inFlight: Int
        /// What it has done for them since the start.
        public let metrics: UpstreamMetrics
    }

    /// How it stands with each app, in the order of the alphabet.
    public var statuses: [ProxyStatus] {
        table.apps.sorted { $0.route.name < $1.route.name }.map { app in
            let upstreams = zip(app.balancer.upstreams, app.upstreams).map { state, upstream in
                UpstreamStatus(state: state, inFlight: upstream.meter.inFlight, metrics: upstream.meter.metrics)
            }
            let backups = zip(app.route.backups, app.backups).map { origin, upstream in
                BackupStatus(
                    origin: origin, problem: upstream.meter.problem, inFlight: upstream.meter.inFlight,
                    metrics: upstream.meter.metrics)
            }
            return ProxyStatus(
                route: app.route, upstreams: upstreams, backups: backups, queueLength: app.state.queue.count,
                queueMetrics: app.state.meter.metrics)
        }
    }

    /// Reads all meters. Peaks are those since the last call.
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
