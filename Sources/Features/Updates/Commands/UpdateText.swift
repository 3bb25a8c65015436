internal import OperatorTools
internal import Settings

/// Formats updates for `bramble status` and `bramble update`.
enum UpdateText {
    /// The advice for nodes without slots.
    static let withoutSlots =
        "A node that was installed from the package gets its updates from apt: `sudo apt update && sudo apt upgrade`. "
        + "A card with only one system needs to be flashed once more."

    /// What `bramble update status` prints.
    static func report(_ status: UpdateStatus, terminal: TerminalInfo) -> String {
        var table = TextTable(header: ["node", "system", "other slot", "state"])
        for node in status.nodes {
            let cells = [node.name, node.version ?? "-", node.other ?? "-"].map { StyledText($0) }
            table.add(cells + [StyledText(activity(of: node), style(of: node.phase))])
        }
        var notes = status.nodes.compactMap { node in
            node.detail.flatMap { status.message?.contains($0) == true ? nil : "\(node.name): \($0)" }
        }
        if hasFailedToStart(status) { notes.append("`sudo bramble update cancel` clears this message.") }
        notes += status.blocked.map { "Version \($0.version) is blocked. \($0.reason)" }
        if let version = status.available, !status.state.isActive {
            notes.append("Version \(version) is available. To install it, run `sudo bramble update`.")
        }
        if let problem = status.feedProblem { notes.append(problem) }
        if status.nodes.contains(where: { $0.phase == .unsupported }) { notes.append(withoutSlots) }
        let wrap = { (text: String) in LineWrap.lines(of: TerminalText.escape(text), width: terminal.width, indent: 2) }
        let blocks = [
            wrap(headline(status)), table.lines(width: terminal.width, useColour: terminal.hasColour),
            notes.flatMap(wrap),
        ]
        return blocks.filter { !$0.isEmpty }.joined(separator: [""]).map { $0 + "\n" }.joined()
    }

    /// The state in full sentences, not escaped.
    static func headline(_ status: UpdateStatus) -> String {
        let name = "The " + name(of: status)
        let first =
            switch status.state {
            case .idle: "No update is running."
            case .downloading: "This node is downloading the update\(amount(of: status.download))."
            case .running, .unknown: "\(name) is running. Don't unplug the Pis."
            case .asking: "\(name) waits for you."
            case .done: "\(name) is done."
            case .failed where hasFailedToStart(status): "The update didn't start."
            case .failed: "\(name) has failed."
            case .cancelled: "\(name) was cancelled."
            }
        let answer = status.state == .asking ? howToAnswer : nil
        return [first, status.message, answer].compactMap { $0 }.joined(separator: " ")
    }

    /// The escaped text before the question whether the last healthy node may restart.
    static func confirmation(_ status: UpdateStatus) -> String {
        let effect = status.isRollback ? "The current version will be blocked." : nil
        let sentences = ["The \(name(of: status)) waits for you.", effect, status.message]
        return TerminalText.escape(sentences.compactMap { $0 }.joined(separator: " "))
    }

    /// Whether an update has failed before its rollout began. The nodes' entries are then those of another rollout.
    static func hasFailedToStart(_ status: UpdateStatus) -> Bool {
        status.state == .failed && status.version == nil && !status.isRollback
    }

    private static func name(of status: UpdateStatus) -> String {
        (status.isRollback ? "rollback" : "update") + (status.version.map { " to \($0)" } ?? "")
    }

    private static let howToAnswer = "Run `sudo bramble update continue` or `sudo bramble update cancel`."

    /// The row in `bramble status`.
    static func summary(_ status: UpdateStatus) -> String {
        var versions: [String] = []
        for version in status.nodes.compactMap(\.version) where !versions.contains(version) { versions.append(version) }
        var parts = versions.map { version in
            let names = status.nodes.filter { $0.version == version }.map(\.name)
            return versions.count == 1 ? version : "\(version) on \(HumanFormat.list(names))"
        }
        let name = "the " + name(of: status)
        switch status.state {
        case .downloading: parts.append("downloading an update")
        case .running, .unknown: parts.append("\(name) is running, don't unplug the Pis")
        case .asking: parts.append("\(name) waits for you")
        case .failed: parts.append(hasFailedToStart(status) ? "the last update didn't start" : "\(name) has failed")
        case .idle, .done, .cancelled: break
        }
        if let version = status.available, !status.state.isActive { parts.append("\(version) is available") }
        return parts.isEmpty ? "not known yet" : parts.joined(separator: "; ")
    }

    /// What a node is doing, with its progress.
    static func activity(of node: UpdateStatus.Node) -> String {
        words(for: node.phase) + (node.percent.map { ", \($0) %" } ?? "")
    }

    /// The bytes of a download after a colon; empty if there are none.
    static func amount(of download: UpdateStatus.Download?) -> String {
        guard let download else { return "" }
        return ": \(HumanFormat.size(download.bytes))" + (download.total.map { " of \(HumanFormat.size($0))" } ?? "")
    }

    static func words(for phase: UpdateStatus.Phase) -> String {
        switch phase {
        case .idle: "idle"
        case .unsupported: "has no slots"
        case .off: "doesn't answer"
        case .waiting: "waiting for its turn"
        case .fetching: "getting the bundle"
        case .draining: "finishing its requests"
        case .installing: "installing"
        case .restarting: "restarting"
        case .checking: "being checked"
        case .trial: "serving on trial"
        case .done: "done"
        case .reverting: "going back"
        case .failed: "failed"
        case .unknown: "updating"
        }
    }

    private static func style(of phase: UpdateStatus.Phase) -> StyledText.Style {
        switch phase {
        case .idle, .waiting: .plain
        case .unsupported: .faint
        case .done: .success
        case .off, .reverting, .failed: .error
        case .fetching, .draining, .installing, .restarting, .checking, .trial, .unknown: .warning
        }
    }
}
