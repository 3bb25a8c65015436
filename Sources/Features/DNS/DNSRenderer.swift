internal import OperatorTools
internal import Settings

/// Renders a DNS report for `bramble dns`.
struct DNSRenderer: Sendable {
    private let report: DNSReport
    private let terminal: TerminalInfo

    /// Creates a renderer whose output fits `terminal`.
    init(_ report: DNSReport, terminal: TerminalInfo) { (self.report, self.terminal) = (report, terminal) }

    /// The rendered output. Every line ends with a newline.
    var text: String {
        var blocks = report.names.map { name in
            var rows = [("points to", report.target(of: name)), ("why", name.why)]
            if report.homes.count > 1, name.home != nil, name.problem == nil {
                rows.append(("standby", name.standby.isEmpty ? "none" : name.standby.joined(separator: ", then ")))
            }
            return wrapped(name.name, .bold) + rows.flatMap(row)
        }
        if blocks.isEmpty { blocks = [wrapped("This home has no names to keep up to date.", .plain)] }
        let homes = report.homes.map { home in
            "\(home.name) (\(home.addresses.isEmpty ? "address unknown" : home.addresses.joined(separator: ", ")))"
        }
        let footer = homes.count > 1 ? [("order", homes.joined(separator: ", then "))] : []
        blocks.append(wrapped("provider: \(report.provider)", .plain) + footer.flatMap(row))
        if !report.warnings.isEmpty { blocks.append(report.warnings.flatMap { wrapped("! \($0)", .warning) }) }
        return blocks.joined(separator: [""]).map { $0 + "\n" }.joined()
    }

    private func row(_ label: String, _ text: String) -> [String] {
        wrapped("  \(label)\(String(repeating: " ", count: 11 - label.count))\(text)", .plain, indent: 13)
    }

    private func wrapped(_ text: String, _ style: StyledText.Style, indent: Int = 2) -> [String] {
        LineWrap.lines(of: TerminalText.escape(text), width: terminal.width, indent: indent).map {
            StyledText($0, style).rendered(useColour: terminal.hasColour)
        }
    }
}

extension DNSReport {
    /// The line in `bramble status`; nil without names. Names that point to the same place are listed together.
    var summary: String? {
        let targets = names.map(target)
        let parts = targets.enumerated().filter { targets.firstIndex(of: $1) == $0 }.map { _, target in
            let group = zip(names, targets).filter { $1 == target }.map(\.0.name)
            return "\(HumanFormat.list(group)) \(group.count == 1 ? "points" : "point") to \(target)"
        }
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }

    fileprivate func target(of name: DNSReport.Name) -> String {
        let addresses = name.addresses.joined(separator: ", ")
        if let homes = name.route53 { return "\(homes.joined(separator: ", or else ")) (\(addresses))" }
        guard !addresses.isEmpty else { return "no known address" }
        guard let home = name.home, homes.count > 1 else { return addresses }
        return "\(home) (\(addresses))"
    }
}
