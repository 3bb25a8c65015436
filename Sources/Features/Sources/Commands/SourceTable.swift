internal import OperatorTools
internal import Settings

/// Renders the sources and their previews, for `bramble status` and `bramble source list`.
struct SourceTable {
    let sources: [SourceStatus]
    let terminal: TerminalInfo

    /// The table's lines.
    var lines: [String] {
        var table = TextTable(header: ["  source", "publishes", "state", "commit"])
        for source in sources {
            let commit = source.commit.map { "\($0.id.prefix(7)) \($0.subject)" } ?? "-"
            table.add([
                StyledText("  " + TerminalText.escape(source.name)), StyledText(TerminalText.escape(source.target)),
                StyledText(source.state.rawValue, Self.style(source.state)), StyledText(TerminalText.escape(commit)),
            ])
            for preview in source.previews ?? [] {
                table.add([
                    StyledText(""), StyledText(preview.release.map { "draft \($0.prefix(8))" } ?? "no draft"),
                    StyledText(preview.state.rawValue, Self.style(preview.state)),
                    StyledText(TerminalText.escape("\(preview.commit.prefix(7)) of \(preview.branch)")),
                ])
            }
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    /// The output of `bramble source list`: the table, the addresses and the problems.
    var text: String {
        guard !sources.isEmpty else { return "There are no sources. `bramble source add ADDRESS` adds one.\n" }
        let addresses = sources.map { source in
            "\(source.name) follows \(source.address)" + (source.branch.map { ", branch \($0)" } ?? "")
                + (source.webhook == nil ? "" : ", with a webhook")
        }
        let notes = (addresses + sources.flatMap(Self.notes)).map(TerminalText.escape)
        return (lines + [""] + notes).map { $0 + "\n" }.joined()
    }

    private static func notes(_ source: SourceStatus) -> [String] {
        let previews = source.previews ?? []
        let site = source.site.map { " --site \($0)" } ?? ""
        var notes = source.problem.map { [$0] } ?? []
        notes += (source.warnings ?? []).map { "Warning about \(source.name): \($0)" }
        if source.state == .waiting, source.address.hasPrefix("s3://") {
            notes.append(
                "\(source.name) waits for its marker. Without one, it waits for files that stay the same for a minute.")
        }
        if source.state == .replaced {
            notes.append("Another release stays live until the next commit, or `bramble source deploy \(source.name)`.")
        }
        if let draft = previews.compactMap(\.release).first {
            notes.append("`bramble releases preview \(draft.prefix(8))\(site)` shows the address of that draft.")
        }
        if previews.contains(where: { $0.state == .waiting }) {
            notes.append("A preview waits while the site has no draft to spare. `bramble releases\(site)` lists them.")
        }
        if previews.contains(where: { $0.state == .failed }) {
            notes.append("`bramble source log --preview \(source.name)` shows why a preview has failed.")
        }
        return notes
    }

    private static func style(_ state: SourceStatus.State) -> StyledText.Style {
        switch state {
        case .live: .success
        case .failed, .unreachable: .error
        case .waiting, .building, .replaced: .plain
        }
    }
}

extension SourceStatus {
    /// What the source publishes: "the main site", "blog.example.org" or "the app guestbook".
    var target: String { app.map { "the app \($0)" } ?? site ?? "the main site" }
}
