internal import OperatorTools
internal import Settings

/// Renders the databases, for `bramble status` and `bramble database list`.
struct DataTable {
    let status: DataStatus
    let terminal: TerminalInfo

    /// A row for each database.
    var lines: [String] {
        var table = TextTable(header: ["  database", "size", "primary"])
        let primary = status.copies.first { $0.state == .primary }.map {
            StyledText(TerminalText.escape($0.name), .success)
        }
        for database in status.databases {
            let name = "  " + TerminalText.escape(database.app) + (database.unused == true ? " (unused)" : "")
            let place =
                database.home.map { StyledText("in the home \(TerminalText.escape($0))") } ?? primary
                ?? StyledText("none", .warning)
            table.add([StyledText(name), StyledText(database.bytes.map(HumanFormat.size) ?? "-"), place])
        }
        return status.databases.isEmpty ? [] : table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    /// That table, the copies, and what happens in a failure. Every line ends with a newline.
    var text: String {
        var table = TextTable(header: ["  copy", "state", "behind by"])
        for copy in status.copies {
            let style: StyledText.Style = copy.state == .down ? .error : copy.state == .catchingUp ? .warning : .success
            table.add([
                StyledText("  " + TerminalText.escape(copy.name)),
                StyledText(copy.state.rawValue.replacing("_", with: " "), style),
                StyledText(copy.lag.map(HumanFormat.size) ?? "-"),
            ])
        }
        let copies =
            status.copies.isEmpty ? [] : [""] + table.lines(width: terminal.width, useColour: terminal.hasColour)
        let note = (status.problem ?? status.note).map {
            [""] + LineWrap.lines(of: TerminalText.escape($0), width: terminal.width, indent: 0)
        }
        return (lines + copies + (note ?? [])).map { $0 + "\n" }.joined()
    }
}
