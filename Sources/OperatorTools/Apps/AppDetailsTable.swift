public import ControlAPI
internal import Settings

/// All that is counted of one app, as people read it: a column for the whole app, and one for each copy.
public struct AppDetails: Sendable {
    /// The name of a line, and what it shows; nil where there is nothing to show.
    private typealias Line = (name: String, value: @Sendable (AppNumbers) -> String?)

    private let app: AppStatus
    private let shape: TerminalShape

    /// A text for an output of this shape.
    public init(_ app: AppStatus, shape: TerminalShape) { (self.app, self.shape) = (app, shape) }

    private static let summary: [Line] = [
        count("errors that visitors saw", \.noticed), time("half of the answers began in", \.medianMilliseconds),
        time("99 % of them began in", \.p99Milliseconds), ("received", { PlainNumbers.size($0.receivedBytes) }),
        ("sent", { PlainNumbers.size($0.sentBytes) }),
    ]
    private static let requests: [Line] = [
        count("requests", \.requests), count("  succeeded (2xx)", \.successes),
        count("  redirected or unchanged (3xx)", \.redirects), count("  refused or not found (4xx)", \.clientErrors),
        count("  error in the app (5xx)", \.errors), count("  became a WebSocket (101)", \.upgrades),
        count("  got no whole answer", \.failures), count("    and went to another copy", \.repeated),
        count("  the visitor left", \.abandoned), ("most requests at once", { $0.mostUnderWay?.description }),
        ("most requests a second", { $0.mostPerSecond?.description }),
    ]
    private static let health: [Line] = [
        time("average time for a whole answer", \.totalMilliseconds), count("new connections", \.connections),
        time("  average time to connect", \.connectMilliseconds), count("failed to connect", \.failedConnections),
        count("health checks", \.checks), count("  failed", \.failedChecks),
        time("  average time", \.checkMilliseconds),
        count("times it went down", \.outages), ("  down in all", { PlainNumbers.duration(seconds: $0.downSeconds) }),
    ]
    /// What happens before any copy has a request.
    private static let entrance: [Line] = [
        count("waited in the queue", \.queued), ("  most at once", { $0.mostWaiting?.description }),
        time("  average wait", \.queueMilliseconds), count("turned away: all down or busy", \.turnedAway),
        count("turned away: no valid password", \.denied),
    ]

    /// The text, with a line end after each line.
    public var text: String {
        let limit = app.limit.map { ", at most \($0) at once from each node to a copy" } ?? ""
        let title = VisibleText.of("\(app.name) at \(app.places.joined(separator: ", ")), port \(app.port)\(limit)")
        let tables = [states, numbers].flatMap { [""] + $0.lines(width: shape.width, inColour: shape.hasColour) }
        return ([title] + tables).map { $0 + "\n" }.joined()
    }

    private var states: TextTable {
        var table = TextTable(header: ["copy", "for", "state"])
        for copy in app.copies {
            let since = copy.node.isEmpty ? "-" : PlainNumbers.duration(seconds: copy.sinceSeconds)
            table.add([VisibleText.of(copy.name), since, AppTable.state(copy, of: app)].map { StyledText($0) })
        }
        return table
    }

    private var numbers: TextTable {
        let names = ["all"] + app.copies.map { $0.node.isEmpty ? "backup" : VisibleText.of($0.name) }
        var table = TextTable(header: ["now (last 10 seconds)"] + names)
        func add(_ cells: [String], _ style: StyledText.Style = .plain) {
            table.add(cells.map { StyledText($0, style) })
        }
        func add(_ lines: [Line], of columns: [AppNumbers?]) {
            for line in lines { add([line.name] + columns.map { $0.flatMap(line.value) ?? "-" }) }
        }
        let running = app.copies.map(\.underWay)
        add(["requests running", "\(running.reduce(0, +))"] + running.map(\.description))
        add(["requests in the queue", "\(app.waiting ?? 0)"])
        let rate: Line = ("requests a second", { $0.perSecond?.description })
        add([rate] + Self.summary, of: [app.now] + app.copies.map(\.now))
        add([])
        add(["last hour"] + names, .faint)
        add(Self.requests + Self.summary + Self.health, of: [app.hour] + app.copies.map(\.hour))
        add(Self.entrance, of: [app.hour])
        return table
    }

    private static func count(_ name: String, _ value: @escaping @Sendable (AppNumbers) -> UInt64) -> Line {
        (name, { "\(value($0))" })
    }

    private static func time(_ name: String, _ value: @escaping @Sendable (AppNumbers) -> Double?) -> Line {
        (name, { value($0).map(AppTable.time) })
    }
}
