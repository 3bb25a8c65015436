internal import OperatorTools
internal import Settings

/// Renders the folders, for `bramble status` and `bramble folder list`.
struct FolderTable {
    let folders: [FolderStatus]
    let terminal: TerminalInfo

    /// A row for each folder.
    var lines: [String] {
        render(["folder", "size", "runs on"], folders) { folder in
            let owner = folder.copies.first { $0.state == .owner }.map {
                StyledText(TerminalText.escape($0.name), .success)
            }
            let place = folder.home.map { StyledText("in the home \(TerminalText.escape($0))") } ?? owner
            let size = zip([folder.bytes, folder.limit].compactMap { $0 }, ["", " of "]).map {
                $1 + HumanFormat.size($0)
            }
            return [
                StyledText("  " + TerminalText.escape(folder.app)),
                StyledText(folder.bytes == nil ? "-" : size.joined()),
                place
                    ?? (folder.unused == true
                        ? StyledText("unused")
                        : StyledText(folder.needsChoice == true ? "your choice" : "none", .warning)),
            ]
        }
    }

    /// That table, and for a single folder its copies and versions. Every line ends with a newline.
    var text: String {
        var parts = [lines]
        if folders.count == 1, let folder = folders.first {
            parts += [copies(of: folder), versions(of: folder), paragraph(folder.problem ?? folder.note)]
        } else {
            parts += folders.map { folder in paragraph(folder.problem.map { "\(folder.app): \($0)" }) }
            parts.append(paragraph("`bramble folder list APP` shows a folder's copies and versions."))
        }
        return parts.filter { !$0.isEmpty }.joined(separator: [""]).map { $0 + "\n" }.joined()
    }

    private func copies(of folder: FolderStatus) -> [String] {
        render(["copy", "state", "last snapshot"], folder.copies) { copy in
            let state: StyledText =
                switch copy.state {
                case .owner: StyledText("runs the app", .success)
                case .current: StyledText("up to date", .success)
                case .behind: StyledText("behind", .warning)
                case .local: StyledText("has its own folder" + (copy.bytes.map { ", " + HumanFormat.size($0) } ?? ""))
                case .empty: StyledText("has no files")
                case .down: StyledText("down", .error)
                }
            return [
                StyledText("  " + TerminalText.escape(copy.name)), state,
                StyledText(copy.time.map(DateText.format) ?? "-"),
            ]
        }
    }

    private func versions(of folder: FolderStatus) -> [String] {
        render(["version", "time", "what"], folder.versions) { version in
            let name = TerminalText.escape(version.name)
            let what =
                version.kind == .snapshot
                ? "snapshot" : version.kind == .kept ? "kept on \(name)" : "own folder of \(name)"
            return [
                StyledText("  " + version.id), StyledText(version.time.map(DateText.format) ?? "-"), StyledText(what),
            ]
        }
    }

    private func render<Row>(_ header: [String], _ rows: [Row], cells: (Row) -> [StyledText]) -> [String] {
        var table = TextTable(header: ["  " + header[0]] + header.dropFirst())
        for row in rows { table.add(cells(row)) }
        return rows.isEmpty ? [] : table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    private func paragraph(_ text: String?) -> [String] {
        text.map { LineWrap.lines(of: TerminalText.escape($0), width: terminal.width, indent: 0) } ?? []
    }
}
