internal import OperatorTools
internal import Settings

/// Renders the linked homes, for `bramble status` and `bramble home list`.
struct HomeTable: Sendable {
    let report: HomesReport
    let terminal: TerminalInfo

    /// The table, followed by the reason for each home that can't be reached. Every line ends with a newline.
    var text: String {
        guard !report.homes.isEmpty else {
            return "This home isn't linked with another one. `bramble home invite --help` says how to begin.\n"
        }
        let problems = report.homes.compactMap { home in home.problem.map { TerminalText.escape("\(home.name): \($0)") }
        }
        return (lines + (problems.isEmpty ? [] : [""] + problems)).map { $0 + "\n" }.joined()
    }

    /// The table alone.
    var lines: [String] {
        var table = TextTable(header: ["  home", "state", "for", "release", "address"])
        for home in report.homes {
            let style: StyledText.Style =
                home.isSelf || home.through != nil ? .plain : home.reachable ? .success : .warning
            let withoutLink = home.through.map { "through \(TerminalText.escape($0))" } ?? "unreachable"
            let linkState = home.isSelf ? "this home" : home.reachable ? "reachable" : withoutLink
            let state =
                home.removed == true ? "removed, serves alone" : linkState + (home.followsOnly ? ", follows" : "")
            let cells = [
                home.sinceSeconds.map { HumanFormat.duration(seconds: $0) } ?? "-", home.release ?? "-",
                home.addresses.isEmpty ? "-" : home.addresses.joined(separator: " "),
            ]
            table.add(
                [StyledText("● \(TerminalText.escape(home.name))", style), StyledText(state, style)]
                    + cells.map { StyledText(TerminalText.escape($0)) })
        }
        for name in report.invited {
            table.add(["  \(TerminalText.escape(name))", "invited", "-", "-", "-"].map { StyledText($0) })
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }
}
