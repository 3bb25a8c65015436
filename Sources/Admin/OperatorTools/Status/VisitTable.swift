public import ControlAPI
internal import Settings

/// Renders the last day's visit statistics for `bramble status --visits`.
public struct VisitTable: Sendable {
    private let report: VisitReport
    private let terminal: TerminalInfo

    /// The number of entries shown per list.
    private static let maxRows = 10
    /// How long a node must have counted visits to cover the whole day. It is 23 hours, because the first hourly bucket
    /// may be partial.
    private static let fullDaySeconds: UInt64 = 23 * 3600

    /// Creates a table of `report` that fits `terminal`.
    public init(_ report: VisitReport, terminal: TerminalInfo) { (self.report, self.terminal) = (report, terminal) }

    /// The rendered output. Every line ends with a newline.
    public var text: String {
        var blocks = [([summary] + caveats).joined(separator: "\n") + "\n"]
        blocks += [
            renderList(report.pages, "opened", "page"), renderList(report.notFoundPaths, "wanted", "missing page"),
            renderList(report.referrers, "visits", "from"),
        ].compactMap { $0 }
        return blocks.joined(separator: "\n")
    }

    private var summary: String {
        let reportingNodes = report.nodes.filter { $0.seconds != nil }.count
        let onNodes = reportingNodes > 1 ? " on \(reportingNodes) nodes" : ""
        guard report.pageViews > 0 else { return "In the last 24 hours, nobody has opened a page\(onNodes)." }
        let (minVisitors, maxVisitors) = (report.visitorsAtLeast, report.visitorsAtMost)
        let visitors =
            switch maxVisitors {
            case 0: ""
            case 1: ", by 1 visitor"
            case minVisitors: ", by about \(maxVisitors) visitors"
            default: ", by \(minVisitors) to \(maxVisitors) visitors"
            }
        return "In the last 24 hours\(onNodes), \(HumanFormat.count(report.pageViews, "page")) "
            + (report.pageViews == 1 ? "was" : "were") + " opened\(visitors)."
    }

    /// The reasons why the numbers may be too low.
    private var caveats: [String] {
        var caveats: [String] = []
        let unreportedNodes = report.nodes.filter { $0.seconds == nil }.map { TerminalText.escape($0.name) }
        if !unreportedNodes.isEmpty {
            caveats.append(
                "Without \(HumanFormat.list(unreportedNodes)): not reached, or an earlier version of Bramble that doesn't count."
            )
        }
        for node in report.nodes {
            guard let seconds = node.seconds, seconds < Self.fullDaySeconds else { continue }
            caveats.append(
                "\(TerminalText.escape(node.name)) has only counted for \(HumanFormat.duration(seconds: seconds)), since it started."
            )
        }
        if report.hasUnidentifiedVisitors {
            caveats.append(
                "Some visitors came through a proxy or a tunnel, and aren't counted. To count them, name it with "
                    + "`bramble config set http.trusted_proxies`.")
        }
        return caveats
    }

    /// A table of the top entries and their counts; nil if there are none.
    private func renderList(_ entries: [VisitCounts.Entry], _ countHeader: String, _ nameHeader: String) -> String? {
        guard !entries.isEmpty else { return nil }
        var table = TextTable(header: [countHeader, nameHeader])
        for entry in entries.prefix(Self.maxRows) {
            let count = "\(entry.count)"
            let padding = String(repeating: " ", count: max(0, countHeader.count - count.count))
            table.add([StyledText(padding + count), StyledText(entry.name)])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour).map { $0 + "\n" }.joined()
    }
}
