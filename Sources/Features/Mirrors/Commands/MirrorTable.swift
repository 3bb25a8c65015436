internal import OperatorTools
internal import Settings

/// Renders mirrors, for `bramble status` and `bramble mirror`.
struct MirrorTable {
    let mirrors: [MirrorStatus]
    let terminal: TerminalInfo

    /// A row for each mirror.
    var lines: [String] {
        var table = TextTable(header: ["  mirror", "site", "bucket", "state"])
        for mirror in mirrors {
            let style: StyledText.Style =
                mirror.state == .current ? .success : mirror.state == .failing ? .error : .warning
            let cells = ["  " + mirror.name, mirror.site ?? "main site", mirror.bucket]
            table.add(cells.map { StyledText(TerminalText.escape($0)) } + [StyledText(Self.state(of: mirror), style)])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour)
    }

    /// The table, and below it each mirror's last change, problem and limitations. Every line ends with a newline.
    var text: String {
        guard !mirrors.isEmpty else { return "No bucket has a copy of a site. `bramble mirror add` changes that.\n" }
        let details = mirrors.flatMap { mirror -> [String] in
            let sentences = [mirror.problem, mirror.warning, mirror.lastChange.map(Self.describe)].compactMap { $0 }
            let wrapped = (sentences + mirror.limitations).flatMap {
                LineWrap.lines(of: "- " + TerminalText.escape($0), width: terminal.width, indent: 2)
            }
            return wrapped.isEmpty ? [] : ["", TerminalText.escape(mirror.name) + ":"] + wrapped
        }
        return (lines + details).map { $0 + "\n" }.joined()
    }

    /// Returns a mirror's state in a few words.
    static func state(of mirror: MirrorStatus) -> String {
        switch (mirror.state, mirror.progress) {
        case (.current, _): "has \(TerminalText.escape(mirror.release ?? "")), \(describe(mirror.content ?? .init()))"
        case (.syncing, let progress?): "sends, \(progress.sent.files) of \(describe(progress.total))"
        case (.syncing, nil): "compares"
        case (.waiting, _): "waits for a release"
        case (.failing, _): "out of date"
        }
    }

    /// Returns a sentence that names the mirrors that lack the current release; nil if there are none.
    static func failure(in mirrors: [MirrorStatus]) -> String? {
        let names = mirrors.filter { $0.state != .current }.map { TerminalText.escape($0.name) }
        return names.isEmpty ? nil : "The current release hasn't arrived at \(HumanFormat.list(names))."
    }

    private static func describe(_ amount: MirrorStatus.Amount) -> String {
        "\(HumanFormat.count(amount.files, "file")) (\(HumanFormat.size(amount.bytes)))"
    }

    private static func describe(_ change: MirrorStatus.Change) -> String {
        let time = change.time.map { ", at \(DateText.format($0))," } ?? ""
        return "The last change\(time) sent \(describe(change.sent)) and deleted \(change.deleted)."
    }
}
