internal import ControlAPI
internal import OperatorTools
internal import Settings

/// Renders the output of `bramble vitals`, `bramble traffic` and `bramble events`. Every line ends with a newline.
struct TelemetryTables: Sendable {
    let terminal: TerminalInfo

    /// Renders the nodes' roles, their hardware, and the problems. Two tables fit into 80 columns.
    func text(_ report: VitalsReport) -> String {
        var roles = TextTable(header: ["node", "role", "share", "lights", "up", "version"])
        var hardware = TextTable(header: [
            "node", "temp.", "low voltage", "throttled", "free RAM", "free card", "errors",
        ])
        for node in report.nodes {
            let uptime = node.uptimeSeconds.map { HumanFormat.duration(seconds: $0) }
            let share = "\(Int((node.share * 100).rounded())) %"
            roles.add(Self.row(node, [node.role.rawValue, share, node.lights?.signal, uptime, node.version]))
            let readings: [String?] = [
                node.temperatureCelsius.map { "\(Int($0.rounded())) °C" },
                node.undervoltage == .unknown ? nil : node.undervoltage.rawValue,
                node.throttling == .unknown ? nil : node.throttling.rawValue,
                node.memory.map { HumanFormat.size($0.freeBytes) }, node.card.map { HumanFormat.size($0.freeBytes) },
                node.cardErrors.map { "\($0)" },
            ]
            hardware.add(Self.row(node, readings))
        }
        let problems = report.nodes.flatMap(\.problems).map { "\($0.text) \($0.advice)" }
        return render(roles, notes: []) + "\n" + render(hardware, notes: problems)
    }

    private static func row(_ node: NodeVitals, _ cells: [String?]) -> [StyledText] {
        let isFine = node.problems.isEmpty && node.role != .gone
        return [StyledText(TerminalText.escape(node.name), isFine ? .plain : .warning)]
            + cells.map { $0.map { StyledText(TerminalText.escape($0)) } ?? StyledText("?", .faint) }
    }

    /// Renders a row for each step with requests, followed by the total.
    func text(_ report: TrafficReport) -> String {
        var table = TextTable(header: ["until", "requests", "5xx", "4xx", "median", "95 %", "99 %"])
        func add(_ label: String, _ point: TrafficReport.Point, _ style: StyledText.Style) {
            let latencies = [point.p50Milliseconds, point.p95Milliseconds, point.p99Milliseconds].map { value in
                value.map { $0 < 10 ? "\(($0 * 100).rounded() / 100) ms" : "\(Int($0.rounded())) ms" } ?? "-"
            }
            let counts = [point.requests, point.errors, point.clientErrors].map { "\($0)" }
            table.add(([label] + counts + latencies).map { StyledText($0, style) })
        }
        for point in report.points where point.requests > 0 {
            add(point.ageSeconds == 0 ? "now" : Self.ago(seconds: Int64(point.ageSeconds)), point, .plain)
        }
        add("last \(report.range.rawValue)", report.total, .bold)
        return render(table, notes: Self.missing(report.missingNodes, "Some of their requests may be missing."))
    }

    /// Renders the events, oldest first. Long texts continue on the next line.
    func text(_ report: EventsReport) -> String {
        let times = report.events.map { event in
            event.time.map { DateText.format(UInt64(clamping: $0)) }
                ?? (event.isApproximate ? "over " : "") + Self.ago(seconds: event.ageMilliseconds / 1000)
        }
        let indent = (times.map(\.count).max() ?? 0) + 2
        let lines = zip(times, report.events).reversed().flatMap { time, event in
            let text = TerminalText.escape(event.text)
            return LineWrap.lines(of: text, width: max(20, terminal.width - indent), indent: 0).enumerated().map {
                let label = $0.offset == 0 ? time : ""
                let styled = StyledText($0.element, event.level == .warning ? .warning : .plain)
                return label + String(repeating: " ", count: indent - label.count)
                    + styled.rendered(useColour: terminal.hasColour)
            }
        }
        let notes = Self.missing(report.missingNodes, "Some of their events may be missing.")
        return join(lines.isEmpty ? ["There are no such events."] : lines, notes: notes)
    }

    private static func ago(seconds: Int64) -> String {
        HumanFormat.duration(seconds: UInt64(clamping: seconds)) + " ago"
    }

    private static func missing(_ names: [String], _ consequence: String) -> [String] {
        names.isEmpty ? [] : ["These nodes didn't answer: \(HumanFormat.list(names)). \(consequence)"]
    }

    private func render(_ table: TextTable, notes: [String]) -> String {
        join(table.lines(width: terminal.width, useColour: terminal.hasColour), notes: notes)
    }

    private func join(_ lines: [String], notes: [String]) -> String {
        let wrapped = notes.flatMap { LineWrap.lines(of: TerminalText.escape($0), width: terminal.width, indent: 0) }
        return (lines + (wrapped.isEmpty ? [] : [""] + wrapped)).map { $0 + "\n" }.joined()
    }
}
