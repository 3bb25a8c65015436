internal import Settings

/// The words for a drill, which the command and the dashboard share. Control characters are escaped.
struct DrillText: Codable, Hashable, Sendable {
    /// The results so far. Those of a later revision start with the same lines.
    var lines: [String]
    /// What happens now, or the verdict.
    var summary: String

    /// Describes a report.
    init(_ report: DrillReport) {
        let date = report.started.map { ", started \(DateText.format(UInt64($0)))" } ?? ""
        var lines = ["Bramble drill with \(HumanFormat.count(report.steps.count, "Pi"))\(date)"]
        for step in report.steps.prefix(while: { [.passed, .failed, .skipped].contains($0.state) }) {
            lines.append("\(step.name): \(step.state.rawValue)")
            lines += ([step.machine].compactMap { $0 } + step.findings).map { "  " + $0 }
        }
        lines += (report.conditions ?? []).map { "Network: \($0)." }
        if let outage = report.outage {
            lines.append("Unplugged: \(HumanFormat.list(outage.unplugged))")
            if outage.milliseconds == nil { lines.append("  The site didn't come back.") }
            if let leader = report.steps.last?.name, !outage.unplugged.contains(leader) {
                lines.append("  Only the visitors of \(leader) were measured. Unplug that one to test a takeover.")
            }
        }
        self.lines = lines.map(TerminalText.escape)
        summary = TerminalText.escape(Self.summary(of: report))
    }

    private static func summary(of report: DrillReport) -> String {
        switch report.phase {
        case .moving: return report.current.map { "Testing \($0.name). Watch its lights." } ?? "Testing."
        case .plug:
            return "Now pull the power plug of \(report.steps.last?.name ?? "the leader"), the Pi that blinks. "
                + "You have two minutes."
        case .interrupted: return report.interruption ?? "The drill was interrupted."
        case .done where report.hasFailed: return "The drill has found a problem."
        case .done:
            let isClean = report.conditions?.isEmpty ?? true
            if report.steps.count == 1, isClean {
                return "Your Pi works. With a second one, your site stays up when one fails."
            }
            let passed = report.steps.count { $0.state == .passed }
            let verdict = isClean ? "and no problem was found" : "but `bramble status` shows a network problem"
            let wait = report.outage?.milliseconds.map { "Visitors waited up to \($0) ms." } ?? "No plug was pulled."
            return "\(passed) of \(HumanFormat.count(report.steps.count, "Pi")) passed, \(verdict). \(wait)"
        }
    }
}
