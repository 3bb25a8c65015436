public import ControlAPI
internal import Settings
internal import Wire

/// Renders the replies of `bramble config`. Each result ends with a newline, and is safe to print on a terminal.
public enum SettingsText {
    /// The output of `show`. Everything but the settings is a comment, so that `apply` accepts it.
    public static func listing(_ listing: SettingsListing) -> String {
        let header = [
            "# The settings in force. All others have their defaults.",
            "# \"\(SettingsEditor.mask)\" stands for a secret, which `bramble config apply` keeps.",
        ]
        let outOfDate = listing.outOfDateLines.map { "# " + TerminalText.escape($0) }
        return [
            joined(header), listing.toml,
            outOfDate.isEmpty ? "" : joined(["# These lines of this node's file are out of date:"] + outOfDate),
        ].filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// The text that `edit` opens.
    public static func editable(_ listing: SettingsListing) -> String {
        joined([
            "# The settings of all nodes. Save and close the editor to put your changes in force.",
            "# A line that you remove goes back to its default. \"\(SettingsEditor.mask)\" keeps a secret as it is.",
            "# `bramble config show --all` lists all settings.", "",
        ]) + listing.toml
    }

    /// The output of `history`.
    public static func history(_ entries: [SettingsHistoryEntry]) -> String {
        guard !entries.isEmpty else { return "The settings have no history yet.\n" }
        return entries.map { joined(lines(of: $0)) }.joined(separator: "\n")
    }

    /// The output of `bramble ssh-key list`.
    public static func sshKeys(_ keys: [SSHKeyStatus]) -> String {
        guard !keys.isEmpty else { return "The cluster has no SSH keys. To add one, run `bramble ssh-key add FILE`.\n" }
        return joined(keys.map { "\($0.fingerprint)  \($0.type)  \($0.comment)".trimmed })
    }

    /// The output of `diff` and of a dry run.
    public static func difference(_ report: SettingsChangeReport) -> String {
        joined((report.differences.isEmpty ? ["No differences."] : report.differences.map(line)) + report.notes)
    }

    /// The output of a command that changes the settings.
    public static func change(_ report: SettingsChangeReport) -> String {
        let lines = report.differences.map(line) + report.notes
        guard let nodes = report.nodes else { return joined(report.notes + ["Nothing was changed."]) }
        let subject = report.id.map { "Change \($0)" } ?? "This"
        var summary = ["\(subject) is in force on \(HumanFormat.list(nodes.applied))."]
        if !nodes.off.isEmpty {
            let rest = nodes.off.count == 1 ? "is off, and gets it when it is" : "are off, and get it when they are"
            summary.append("\(HumanFormat.list(nodes.off)) \(rest) back.")
        }
        if !nodes.unconfirmed.isEmpty {
            summary.append(
                "\(HumanFormat.list(nodes.unconfirmed)) didn't confirm it in time. The nodes keep trying, and "
                    + "`bramble status` shows if that fails.")
        }
        if !nodes.older.isEmpty {
            summary.append(
                "An older version of Bramble runs on \(HumanFormat.list(nodes.older)). It doesn't get the cluster's "
                    + "settings. Update it.")
        }
        if let seconds = report.undoAfter {
            summary.append("It is undone in \(seconds) s, unless you run `bramble config keep` on any node.")
        }
        return joined(lines + summary)
    }

    private static func lines(of entry: SettingsHistoryEntry) -> [String] {
        let what =
            switch entry.source {
            case "command": "command on \(entry.node)"
            case "file": "bramble.toml on \(entry.node)"
            case "first_file": "first bramble.toml of \(entry.node)"
            case "conflict": "a change by \(entry.node) replaced one that was made elsewhere at the same time"
            case "join": "\(entry.node) joined, and took the cluster's values for its own"
            default: "\(entry.source) on \(entry.node)"
            }
        var details = entry.differences.map(line)
        if let reason = entry.undoReason { details.append("Undone automatically. On \(reason)") }
        if let paths = entry.publicPaths {
            details.append("Private on that node, and public now: \(paths.joined(separator: ", "))")
        }
        if entry.source == "join" {
            details.append("To give all nodes the values that it had, run `bramble config undo \(entry.id)`.")
        }
        return ["\(entry.id)  \(entry.time.map(DateText.format) ?? "time unknown")  \(what)"]
            + details.map { "    " + $0 }
    }

    package static func line(_ difference: SettingDifference) -> String {
        let isHidden = difference.before == difference.after && difference.after.contains(SettingsEditor.mask)
        return "\(difference.path): \(difference.before) -> \(difference.after)" + (isHidden ? " (another secret)" : "")
            + (difference.lost == true ? " (lost against a change made elsewhere)" : "")
    }

    private static func joined(_ lines: [String]) -> String { lines.map { TerminalText.escape($0) + "\n" }.joined() }
}
