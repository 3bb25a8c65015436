internal import OperatorTools
internal import Settings

/// Formats the nightly backup for `bramble status` and `bramble backup`.
enum NightlyText {
    /// The row in `bramble status`.
    static func summary(_ status: NightlyStatus) -> String {
        let last = status.lastGood.map { backup in
            let age = status.ageSeconds.map { "is \(HumanFormat.duration(seconds: $0)) old" } ?? "has no date"
            return "the last good one \(age) (\(HumanFormat.size(backup.bytes)), \(place(of: backup)))"
        }
        let state: String? =
            switch status.state {
            case .waitingForKey: "waits until you confirm that the recovery key is saved"
            case .running: "\(status.node ?? "a node") is making one"
            case .failed: "the last try has failed"
            case .waiting, .ok: nil
            }
        let parts = [last ?? "none yet for \(status.destination)", state]
        return TerminalText.escape(parts.compactMap { $0 }.joined(separator: "; "))
    }

    /// What `bramble backup now` prints.
    static func result(_ backup: NightlyStatus.Backup) -> String {
        let text = "Made and verified \(backup.name) (\(HumanFormat.size(backup.bytes)), \(place(of: backup)))."
        return [text, backup.warning, backup.inconsistency, backup.note].compactMap { $0 }.map {
            TerminalText.escape($0) + "\n"
        }.joined()
    }

    /// What `bramble backup list` prints.
    static func table(_ listing: NightlyListing, terminal: TerminalInfo) -> String {
        let problems = listing.problems.map { TerminalText.escape($0) + "\n" }.joined()
        guard !listing.files.isEmpty else {
            return "Found no backups: \(TerminalText.escape(listing.place)) has none.\n" + problems
        }
        var table = TextTable(header: ["backup", "size", "node", "key"])
        for file in listing.files {
            let cells = [file.name, HumanFormat.size(file.bytes), file.node ?? "-", file.key ?? "-"]
            table.add(cells.map { StyledText(TerminalText.escape($0)) })
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour).map { $0 + "\n" }.joined() + problems
    }

    private static func place(of backup: NightlyStatus.Backup) -> String {
        backup.destination.hasPrefix("s3:") ? backup.destination : "\(backup.destination) of \(backup.node)"
    }
}
