internal import ControlAPI
internal import OperatorTools
internal import Settings

/// The output of `bramble restore`. Every line is escaped, and ends with a newline.
enum RestoreText {
    /// What is in a file, and what restoring it would do.
    static func preview(_ preview: RestorePreview) -> String {
        let made =
            (preview.time.map { " of \(DateText.format($0))" } ?? "")
            + (preview.version.map { ", made by bramble \($0)" } ?? "")
        var lines = [
            preview.isDataFolder
                ? "This is the data folder of a node. It is complete." : "This is a backup\(made). It is complete.",
            preview.isBlank
                ? "This cluster is blank."
                : "This cluster is in use, so the restore becomes new releases and a change of the settings.",
        ]
        lines += section("Sites and programs:", preview.sites.map(line))
        lines += section("Settings that change:", preview.settings.map(SettingsText.line))
        lines += section(
            preview.options.credentials == true
                ? "Credentials that are restored:" : "Credentials that stay out, unless you add --credentials:",
            preview.credentials.isEmpty ? [] : [preview.credentials.joined(separator: ", ")])
        lines += section(
            preview.options.appState == true
                ? "Apps' state (--assign OLD=NODE chooses another node):"
                : "Apps' state that stays out, unless you add --app-state:", preview.appState.map(line))
        lines += waiting(preview.waiting, preview.waitingSettings)
        let kept = (preview.options.keepAdded == true ? preview.losses : preview.keptLosses) ?? []
        let removed = (preview.losses ?? []).filter { !kept.contains($0) }
        return joined(lines + section("Note:", preview.notes))
            + losses(removed) + losses(kept, areKept: true)
    }

    /// What stops working unless the additions since the backup are kept; empty if nothing does.
    static func losses(_ sentences: [String], areKept: Bool = false) -> String {
        let title =
            areKept
            ? "This was added after the backup, and stays. It only stops working with --no-keep-added:"
            : "This was added after the backup, and stops working unless you keep it (--keep-added):"
        return joined(section(title, sentences))
    }

    /// What a restore has done. `shown` are the notes that the user has seen in the preview.
    static func result(_ result: RestoreResult, shown: [String]) -> String {
        var lines = result.done.isEmpty ? ["The cluster has all of that already."] : result.done
        lines += result.notes.filter { !shown.contains($0) }
        lines += section("To undo it, run in this order:", result.undo)
        guard !result.waiting.isEmpty else { return joined(lines) }
        return joined(lines + ["", "Still waiting: \(HumanFormat.list(result.waiting)).", advice])
    }

    /// What is left to do after a restore.
    static func status(_ status: RestoreStatus, settings: [SettingDifference]) -> String {
        let lines =
            waiting(status.waiting, settings) + (status.waiting.isEmpty ? [] : [advice])
            + section("Apps' state that isn't on its node yet:", status.appState.map(line))
        return joined(lines.isEmpty ? ["Nothing waits after a restore."] : Array(lines.dropFirst()))
    }

    private static let advice =
        "If this cluster replaces the one in the backup, run `sudo bramble restore confirm`. If it is a trial, or "
        + "the present settings should stay, run `sudo bramble restore cancel`."

    private static func waiting(_ topics: [String], _ settings: [SettingDifference]) -> [String] {
        guard !topics.isEmpty else { return [] }
        return section(
            "Waiting for your confirmation:", [HumanFormat.list(topics)] + settings.map(SettingsText.line))
    }

    private static func line(_ site: RestorePreview.Site) -> String {
        "\(site.name): \(site.release.prefix(8)), \(HumanFormat.count(site.files, "file")), \(HumanFormat.size(site.bytes))"
            + (site.releases > 1 ? ", and \(HumanFormat.count(site.releases - 1, "other release"))" : "")
            + (site.unchanged ? " (live already)" : "")
    }

    private static func line(_ state: RestoredAppState) -> String {
        "\(state.from) (\(state.id.prefix(8))): \(state.apps.joined(separator: ", ")), \(HumanFormat.size(state.bytes)), "
            + (state.to.map { "goes to \($0)" } ?? "waits for the next node that joins")
            + (state.problem.map { ", where it has failed: \($0)" } ?? "")
    }

    private static func section(_ title: String, _ lines: [String]) -> [String] {
        lines.isEmpty ? [] : ["", title] + lines.map { "  " + $0 }
    }

    private static func joined(_ lines: [String]) -> String { lines.map { TerminalText.escape($0) + "\n" }.joined() }
}
