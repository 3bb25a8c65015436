internal import Balancing
internal import FeatureKit
internal import NodeCore
internal import ReverseProxy
internal import Wire

/// The Prometheus metrics of apps.
extension MetricsPage {
    /// The labels and values of one upstream, backup or request queue.
    private struct Row {
        let labels: [(key: String, value: String)]
        let isUp: Bool
        let isDraining: Bool
        let inFlight: Int
        let counters: UpstreamMetrics
        /// The totals across all nodes.
        let total: AppStatistics.Total?
    }

    private typealias CounterMetric = (counter: UpstreamMetrics.Counter, name: String, help: String)

    private static let upstreamCounters: [CounterMetric] = [
        (.requests, "requests", "Requests that were given to a copy"),
        (.failures, "failures", "Requests that a copy hasn't answered"),
        (.retries, "repeats", "Failed requests that were sent again to another copy"),
        (.abandoned, "abandoned", "Requests whose visitor left before the answer's end"),
        (.serverErrors, "errors", "Answers with a status of 500 or more"),
        (.bytesReceived, "received_bytes", "Bytes of requests' bodies that a copy got"),
        (.bytesSent, "sent_bytes", "Bytes of answers' bodies that came from a copy"),
        (.connections, "connections", "Connections that were made to a copy"),
        (.failedConnections, "failed_connections", "Attempts to connect to a copy that failed"),
        (.failedChecks, "failed_checks", "Health checks that failed"),
    ]
    private static let queueCounters: [CounterMetric] = [
        (.queued, "queued", "Requests that had to wait in line"),
        (.rejected, "turned_away", "Requests that no copy could take"),
        (.unauthorized, "denied", "Requests that lacked a password"),
    ]

    /// Writes the upstream metrics: this node's counters since its start, and cluster-wide totals for the last hour.
    mutating func write(_ apps: AppsSnapshot, of node: NodeSnapshot) {
        guard !apps.statuses.isEmpty else { return }
        let upstreams = apps.statuses.flatMap { Self.rows($0, apps.totals, node) }
        let queues = apps.statuses.map {
            Row(
                labels: [("app", $0.route.name)], isUp: true, isDraining: false, inFlight: $0.queueLength,
                counters: $0.queueMetrics,
                total: apps.totals[.queue(of: $0.route.name)])
        }
        write("app_up", "Whether a copy of an app is healthy.", upstreams) { $0.isUp ? 1 : 0 }
        write("app_draining", "Whether a copy is out of service.", upstreams) { $0.isDraining ? 1 : 0 }
        write("app_requests_in_flight", "Requests that a copy is answering for this node.", upstreams) { $0.inFlight }
        write("cluster_app_requests_in_flight", "Requests that a copy is answering for all nodes.", upstreams) {
            $0.total?.inFlight ?? 0
        }
        write("app_waiting", "Requests that wait in line on this node.", queues) { $0.inFlight }
        write("cluster_app_waiting", "Requests that wait in line on all nodes.", queues) { $0.total?.inFlight ?? 0 }
        for (counters, rows) in [(Self.upstreamCounters, upstreams), (Self.queueCounters, queues)] {
            for (counter, name, help) in counters {
                write("app_\(name)_total", "\(help), counted by this node.", rows, as: "counter") {
                    $0.counters[counter]
                }
                write("cluster_app_\(name)_last_hour", "\(help), counted by all nodes in the last hour.", rows) {
                    $0.total?.lastHour[counter] ?? 0
                }
            }
        }
        writeResponseMetrics(of: upstreams)
    }

    /// Writes one metric family, with a sample for each row.
    private mutating func write(
        _ name: String, _ help: String, _ rows: [Row], as type: String = "gauge", _ value: (Row) -> some BinaryInteger
    ) {
        addFamily("bramble_\(name)", type, help)
        for row in rows { addSample("bramble_\(name)", row.labels, Double(value(row))) }
    }

    private mutating func writeResponseMetrics(of upstreams: [Row]) {
        let (responses, latency) = ("bramble_app_responses_total", "bramble_app_latency_seconds")
        addFamily(responses, "counter", "Answers of a copy to this node, by their status.")
        for upstream in upstreams {
            for statusClass: UInt16 in 1...5 {
                let count = upstream.counters[UpstreamMetrics.Counter(status: statusClass * 100)]
                addSample(responses, upstream.labels + [("code", "\(statusClass)xx")], Double(count))
            }
        }
        addFamily(latency, "histogram", "Time from a request to the beginning of a copy's answer.")
        for upstream in upstreams {
            var count: UInt64 = 0
            for (index, bucketCount) in upstream.counters.latencies.counts.enumerated() {
                count += bucketCount
                let bound =
                    index < UpstreamLatencyHistogram.upperBounds.count
                    ? "\(Double(UpstreamLatencyHistogram.upperBounds[index]) / 1e6)" : "+Inf"
                addSample("\(latency)_bucket", upstream.labels + [("le", bound)], Double(count))
            }
            addSample("\(latency)_sum", upstream.labels, Double(upstream.counters[.timeToFirstByte]) / 1e6)
            addSample("\(latency)_count", upstream.labels, Double(count))
        }
    }

    /// Returns a row for each upstream and backup of an app.
    private static func rows(
        _ status: AppRegistry.ProxyStatus, _ totals: [UpstreamKey: AppStatistics.Total], _ node: NodeSnapshot
    )
        -> [Row]
    {
        let (app, names) = (status.route.name, node.memberNames)
        let upstreams = status.visibleUpstreams(in: node).map { upstream in
            Row(
                labels: [("app", app), ("node", names[upstream.state.node] ?? upstream.state.node.short)],
                isUp: upstream.state.problem == nil, isDraining: upstream.state.isDraining, inFlight: upstream.inFlight,
                counters: upstream.metrics, total: totals[UpstreamKey(app: app, node: upstream.state.node)])
        }
        let backups = status.backups.enumerated().map { index, backup in
            Row(
                labels: [("app", app), ("node", "\(backup.target)")], isUp: backup.problem == nil, isDraining: false,
                inFlight: backup.inFlight, counters: backup.metrics, total: totals[.backup(index, of: app)])
        }
        return upstreams + backups
    }
}
