internal import Balancing
internal import NodeCore
internal import WebServer
internal import Wire

/// The apps, for Prometheus.
extension MetricsPage {
    private struct Row {
        let labels: [(key: String, value: String)]
        let isUp: Bool
        let isDraining: Bool
        let underWay: Int
        let numbers: CopyNumbers
        let total: AppStatistics.Total?
    }

    private typealias Counter = (count: CopyNumbers.Count, name: String, help: String)

    private static let copyCounters: [Counter] = [
        (.requests, "requests", "Requests that were given to a copy"),
        (.failures, "failures", "Requests that a copy hasn't answered"),
        (.repeats, "repeats", "Failed requests that were sent again to another copy"),
        (.abandoned, "abandoned", "Requests whose visitor left before the answer's end"),
        (.errors, "errors", "Answers with a status of 500 or more"),
        (.received, "received_bytes", "Bytes of requests' bodies that a copy got"),
        (.sent, "sent_bytes", "Bytes of answers' bodies that came from a copy"),
        (.connections, "connections", "Connections that were made to a copy"),
        (.failedConnections, "failed_connections", "Attempts to connect to a copy that failed"),
        (.failedChecks, "failed_checks", "Health checks that failed"),
    ]
    private static let lineCounters: [Counter] = [
        (.queued, "queued", "Requests that had to wait in line"),
        (.turnedAway, "turned_away", "Requests that no copy could take"),
        (.denied, "denied", "Requests that lacked a password"),
    ]

    /// What the copies did for this node's visitors since its start, and for those of all nodes in the last hour.
    mutating func write(_ apps: AppFacts, of node: NodeSnapshot) {
        guard !apps.standings.isEmpty else { return }
        let copies = apps.standings.flatMap { Self.rows($0, apps.totals, node) }
        let lines = apps.standings.map {
            Row(
                labels: [("app", $0.route.name)], isUp: true, isDraining: false, underWay: $0.waiting, numbers: $0.line,
                total: apps.totals[.line(of: $0.route.name)])
        }
        write("app_up", "Whether a copy of an app is healthy.", copies) { $0.isUp ? 1 : 0 }
        write("app_draining", "Whether a copy is out of service.", copies) { $0.isDraining ? 1 : 0 }
        write("app_requests_in_flight", "Requests that a copy is answering for this node.", copies) { $0.underWay }
        write("cluster_app_requests_in_flight", "Requests that a copy is answering for all nodes.", copies) {
            $0.total?.underWay ?? 0
        }
        write("app_waiting", "Requests that wait in line on this node.", lines) { $0.underWay }
        write("cluster_app_waiting", "Requests that wait in line on all nodes.", lines) { $0.total?.underWay ?? 0 }
        for (counters, rows) in [(Self.copyCounters, copies), (Self.lineCounters, lines)] {
            for (count, name, help) in counters {
                write("app_\(name)_total", "\(help), counted by this node.", rows, as: "counter") { $0.numbers[count] }
                write("cluster_app_\(name)_last_hour", "\(help), counted by all nodes in the last hour.", rows) {
                    $0.total?.hour[count] ?? 0
                }
            }
        }
        writeAnswers(of: copies)
    }

    private mutating func write(
        _ name: String, _ help: String, _ rows: [Row], as type: String = "gauge", _ value: (Row) -> some BinaryInteger
    ) {
        family("bramble_\(name)", type, help)
        for row in rows { sample("bramble_\(name)", row.labels, Double(value(row))) }
    }

    private mutating func writeAnswers(of copies: [Row]) {
        let (responses, latency) = ("bramble_app_responses_total", "bramble_app_latency_seconds")
        family(responses, "counter", "Answers of a copy to this node, by their status.")
        for copy in copies {
            for digit: UInt16 in 1...5 {
                let count = copy.numbers[CopyNumbers.Count(status: digit * 100)]
                sample(responses, copy.labels + [("code", "\(digit)xx")], Double(count))
            }
        }
        family(latency, "histogram", "Time from a request to the beginning of a copy's answer.")
        for copy in copies {
            var count: UInt64 = 0
            for (index, number) in copy.numbers.latencies.counts.enumerated() {
                count += number
                let bound = index < Latencies.bounds.count ? "\(Double(Latencies.bounds[index]) / 1e6)" : "+Inf"
                sample("\(latency)_bucket", copy.labels + [("le", bound)], Double(count))
            }
            sample("\(latency)_sum", copy.labels, Double(copy.numbers[.answerTime]) / 1e6)
            sample("\(latency)_count", copy.labels, Double(count))
        }
    }

    private static func rows(_ standing: Apps.Standing, _ totals: [CopyKey: AppStatistics.Total], _ node: NodeSnapshot)
        -> [Row]
    {
        let (app, names) = (standing.route.name, node.names)
        let copies = standing.copies(in: node).map { known in
            Row(
                labels: [("app", app), ("node", names[known.copy.node] ?? known.copy.node.short)],
                isUp: known.copy.problem == nil, isDraining: known.copy.isResting, underWay: known.underWay,
                numbers: known.numbers, total: totals[CopyKey(app: app, node: known.copy.node)])
        }
        let backups = standing.backups.enumerated().map { index, known in
            Row(
                labels: [("app", app), ("node", "\(known.origin)")], isUp: known.problem == nil, isDraining: false,
                underWay: known.underWay, numbers: known.numbers, total: totals[.backup(index, of: app)])
        }
        return copies + backups
    }
}
