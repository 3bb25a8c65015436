public import ControlAPI
internal import Settings

/// All findings of `bramble check`.
public struct CheckReport: Hashable, Sendable, Codable {
    /// The configuration file that was read; nil if there is none.
    public var file: String?
    /// The findings, starting with those about the configuration.
    public var findings: [Finding]

    package init(file: String? = nil, findings: [Finding]) { (self.file, self.findings) = (file, findings) }

    /// Whether there are only good findings and warnings, so that `bramble check` exits with 0.
    public var hasPassed: Bool { findings.allSatisfy { $0.severity != .problem } }

    /// Renders the findings and a summary line, which by default counts the problems and warnings.
    public func text(terminal: TerminalInfo, summary: String? = nil) -> String {
        var lines = findings.flatMap { Self.lines($0, terminal: terminal) }
        let problems = findings.count { $0.severity == .problem }
        let warnings = findings.count { $0.severity == .warning }
        let counts =
            problems == 0 && warnings == 0
            ? "everything is fine"
            : "\(HumanFormat.count(problems, "problem")), \(HumanFormat.count(warnings, "warning"))"
        let lastLine = StyledText(summary ?? counts, problems > 0 ? .error : .bold)
        lines += ["", lastLine.rendered(useColour: terminal.hasColour)]
        return lines.map { $0 + "\n" }.joined()
    }

    private static func lines(_ finding: Finding, terminal: TerminalInfo) -> [String] {
        let style: StyledText.Style =
            switch finding.severity {
            case .good: .success
            case .warning: .warning
            case .problem: .error
            }
        let symbol = StyledText(finding.severity.symbol, style).rendered(useColour: terminal.hasColour)
        var paragraphs = ["\(finding.subject): \(finding.message)"]
        if let unaffected = finding.unaffected { paragraphs.append("  Still works: \(unaffected)") }
        if let advice = finding.advice { paragraphs.append("  To do: \(advice)") }
        let wrapped = paragraphs.flatMap {
            LineWrap.lines(of: TerminalText.escape($0), width: terminal.width - 2, indent: 4)
        }
        return wrapped.enumerated().map { ($0 == 0 ? symbol : " ") + " " + $1 }
    }
}
