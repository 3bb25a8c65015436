internal import ControlAPI
internal import OperatorTools
internal import Settings

/// Renders the statistics of one app for `bramble app status`: a column for the totals and one for each upstream.
struct AppDetailsTable: Sendable {
    /// A row's label and the function that formats its cell, which returns nil if there is no value.
    private typealias Row = (label: String, format: @Sendable (AppTrafficStats) -> String?)

    let app: AppStatus
    let terminal: TerminalInfo

    private static let summaryRows: [Row] = [
        countRow("errors that visitors saw", \.clientVisibleErrors),
        durationRow("half of the answers began in", \.medianMilliseconds),
        durationRow("99 % of them began in", \.p99Milliseconds), ("received", { HumanFormat.size($0.receivedBytes) }),
        ("sent", { HumanFormat.size($0.sentBytes) }),
    ]
    private static let requestRows: [Row] = [
        countRow("requests", \.requests), countRow("  succeeded (2xx)", \.successes),
        countRow("  redirected or unchanged (3xx)", \.redirects),
        countRow("  refused or not found (4xx)", \.clientErrors),
        countRow("  error in the app (5xx)", \.serverErrors), countRow("  became a WebSocket (101)", \.upgrades),
        countRow("  got no whole answer", \.failures), countRow("    and went to another copy", \.retries),
        countRow("  the visitor left", \.abandoned), ("most requests at once", { $0.peakInFlight?.description }),
        ("most requests a second", { $0.peakPerSecond?.description }),
    ]
    private static let healthRows: [Row] = [
        durationRow("average time for a whole answer", \.totalMilliseconds), countRow("new connections", \.connections),
        durationRow("  average time to connect", \.connectMilliseconds),
        countRow("failed to connect", \.failedConnections),
        countRow("health checks", \.checks), countRow("  failed", \.failedChecks),
        durationRow("  average time", \.checkMilliseconds),
        countRow("times it went down", \.outages), ("  down in all", { HumanFormat.duration(seconds: $0.downSeconds) }),
    ]
    /// Counters for queueing and rejection, which happen before a request reaches an upstream.
    private static let admissionRows: [Row] = [
        countRow("waited in the queue", \.queued), ("  most at once", { $0.peakQueueLength?.description }),
        durationRow("  average wait", \.queueMilliseconds), countRow("turned away: all down or busy", \.rejected),
        countRow("turned away: no valid password", \.unauthorized),
    ]

    /// The rendered output. Every line ends with a newline.
    var text: String {
        let limitText = app.limit.map { ", at most \($0) at once from each node to a copy" } ?? ""
        let title = TerminalText.escape(
            "\(app.name) at \(app.routes.joined(separator: ", ")), port \(app.port)\(limitText)")
        let tables = [stateTable, statisticsTable].flatMap {
            [""] + $0.lines(width: terminal.width, useColour: terminal.hasColour)
        }
        return ([title] + tables).map { $0 + "\n" }.joined()
    }

    /// The state of each upstream. One with an empty `node` is a backup origin outside the cluster.
    private var stateTable: TextTable {
        var table = TextTable(header: ["copy", "for", "state"])
        for upstream in app.upstreams {
            let stateDuration = upstream.node.isEmpty ? "-" : HumanFormat.duration(seconds: upstream.sinceSeconds)
            table.add(
                [TerminalText.escape(upstream.name), stateDuration, AppStatusTable.stateText(upstream, of: app)].map {
                    StyledText($0)
                })
        }
        return table
    }

    /// The traffic of the last 10 seconds, then that of the last hour.
    private var statisticsTable: TextTable {
        let columnTitles = ["all"] + app.upstreams.map { $0.node.isEmpty ? "backup" : TerminalText.escape($0.name) }
        var table = TextTable(header: ["now (last 10 seconds)"] + columnTitles)
        func add(_ cells: [String], _ style: StyledText.Style = .plain) {
            table.add(cells.map { StyledText($0, style) })
        }
        func add(_ rows: [Row], of columns: [AppTrafficStats?]) {
            for row in rows { add([row.label] + columns.map { $0.flatMap(row.format) ?? "-" }) }
        }
        let inFlight = app.upstreams.map(\.requestsInFlight)
        add(["requests running", "\(inFlight.reduce(0, +))"] + inFlight.map(\.description))
        add(["requests in the queue", "\(app.queueLength ?? 0)"])
        let rate: Row = ("requests a second", { $0.perSecond?.description })
        add([rate] + Self.summaryRows, of: [app.recent] + app.upstreams.map(\.recent))
        add([])
        add(["last hour"] + columnTitles, .faint)
        add(Self.requestRows + Self.summaryRows + Self.healthRows, of: [app.lastHour] + app.upstreams.map(\.lastHour))
        add(Self.admissionRows, of: [app.lastHour])
        return table
    }

    /// A row that shows a counter.
    private static func countRow(_ label: String, _ value: @escaping @Sendable (AppTrafficStats) -> UInt64) -> Row {
        (label, { "\(value($0))" })
    }

    /// A row that shows a duration, which `value` returns in milliseconds.
    private static func durationRow(_ label: String, _ value: @escaping @Sendable (AppTrafficStats) -> Double?) -> Row {
        (label, { value($0).map(AppStatusTable.formatDuration) })
    }
}
