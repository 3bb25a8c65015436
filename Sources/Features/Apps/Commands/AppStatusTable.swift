internal import ControlAPI
internal import OperatorTools
internal import Settings

/// Renders the apps and their upstreams for `bramble status`.
struct AppStatusTable {
    let apps: [AppStatus]
    let terminal: TerminalInfo

    var lines: [String] {
        // On a narrow terminal, the rightmost columns are dropped first.
        var table = TextTable(
            header: ["  app", "node", "state", "for", "running", "last hour", "failed", "answers in", "sent", "at"])
        for app in apps {
            let title = StyledText("  " + TerminalText.escape(app.name))
            // Backup origins have no node, and go into the footnotes.
            let upstreams = app.upstreams.filter { !$0.node.isEmpty }
            if upstreams.isEmpty { table.add([title] + ["-", "not checked yet"].map { StyledText($0) }) }
            for (index, upstream) in upstreams.enumerated() {
                let routes = index == 0 ? TerminalText.escape(app.routes.joined(separator: ", ")) : ""
                table.add([index == 0 ? title : StyledText("")] + cells(upstream, of: app) + [StyledText(routes)])
            }
            if let lastHour = app.lastHour, app.upstreams.count > 1 || lastHour.rejected > 0 {
                table.add(
                    ["", "all", "", ""].map { StyledText($0) }
                        + trafficCells(
                            inFlight: app.upstreams.reduce(0) { $0 + $1.requestsInFlight }, lastHour: lastHour))
            }
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour) + apps.flatMap(footnotes)
    }

    private func cells(_ upstream: AppStatus.Upstream, of app: AppStatus) -> [StyledText] {
        let style: StyledText.Style = upstream.state == .up ? .success : upstream.state == .down ? .error : .warning
        return [
            StyledText(TerminalText.escape(upstream.name)), StyledText(Self.stateText(upstream, of: app), style),
            StyledText(HumanFormat.duration(seconds: upstream.sinceSeconds)),
        ] + trafficCells(inFlight: upstream.requestsInFlight, lastHour: upstream.lastHour ?? AppTrafficStats())
    }

    private func trafficCells(inFlight: Int, lastHour: AppTrafficStats) -> [StyledText] {
        [
            "\(inFlight)", "\(lastHour.requests)", "\(lastHour.clientVisibleErrors)", Self.latencyText(lastHour),
            HumanFormat.size(lastHour.sentBytes),
        ]
        .map { StyledText($0) }
    }

    /// The state cell of an upstream: `up`, `up, release 4f894497`, or its problem.
    static func stateText(_ upstream: AppStatus.Upstream, of app: AppStatus) -> String {
        if let targetRelease = app.release, upstream.isNodeUnreachable == nil, !upstream.node.isEmpty,
            upstream.release != targetRelease,
            upstream.failedRelease != targetRelease
        {
            return "\(upstream.state.rawValue), changing to release \(TerminalText.escape(targetRelease))"
        }
        if let problem = upstream.problem { return "down: \(TerminalText.escape(problem))" }
        return upstream.state.rawValue + (upstream.release.map { ", release \(TerminalText.escape($0))" } ?? "")
    }

    /// The lines below the table: the app's backup origins and queued requests.
    private func footnotes(_ app: AppStatus) -> [String] {
        let name = TerminalText.escape(app.name)
        let backups = app.upstreams.filter(\.node.isEmpty).map { backup in
            let state = backup.problem.map { "is down: \(TerminalText.escape($0))" } ?? "answers if no node can"
            let requests =
                backup.lastHour.map { $0.requests > 0 ? ", \($0.requests) requests in the last hour" : "" } ?? ""
            return "  \(name): \(TerminalText.escape(backup.name)) \(state)\(requests)"
        }
        guard let queueLength = app.queueLength, queueLength > 0 else { return backups }
        return backups + [
            "  \(name): \(HumanFormat.count(queueLength, "request")) in the queue: no copy has room for more"
        ]
    }

    /// The median and 95th percentile of the response time, such as `12 ms, 95 %: 80 ms`.
    private static func latencyText(_ lastHour: AppTrafficStats) -> String {
        guard let median = lastHour.medianMilliseconds, let p95 = lastHour.p95Milliseconds else { return "-" }
        return "\(formatDuration(median)), 95 %: \(formatDuration(p95))"
    }

    /// Formats a latency as `<1 ms`, `12 ms` or `1.2 s`.
    static func formatDuration(_ milliseconds: Double) -> String {
        switch milliseconds {
        case ..<1: "<1 ms"
        case ..<1000: "\(Int(milliseconds.rounded(.up))) ms"
        default: "\((milliseconds / 100).rounded() / 10) s"
        }
    }
}
