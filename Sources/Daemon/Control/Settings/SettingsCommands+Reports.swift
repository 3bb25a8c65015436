internal import ClusterState
internal import ControlAPI
internal import Settings

/// The replies to requests that change nothing.
extension SettingsCommands {
    private static let ownFile = "this node's bramble.toml"

    func listing(includingDefaults defaults: Bool, includingNodeSettings local: Bool) -> SettingsListing {
        let rows = editor.list(includingDefaults: defaults, includingNodeSettings: local) { _ in nil }
        let defaultPaths = Set(rows.filter(\.isDefault).map(\.path))
        let (values, shared, conflicts) = (store.values, store.shared.values, store.shared.openConflicts)
        func origin(_ key: SettingKey) -> String? {
            if conflicts.contains(key) { return Self.ownFile + "; another node has another value" }
            if defaultPaths.contains(key.description) { return "default" }
            guard let value = values[key], value == shared[key], let stamp = store.shared.stamp(of: key) else {
                return Self.ownFile
            }
            return describe(stamp)
        }
        let toml = editor.render(includingDefaults: defaults, includingNodeSettings: local, origin: origin)
        return SettingsListing(
            toml: [toml, local ? sharedFileComments : ""].filter { !$0.isEmpty }.joined(separator: "\n"),
            settings: editor.list(includingDefaults: defaults, includingNodeSettings: local, origin: origin),
            outOfDateLines: editor.outOfDateLines().map(\.description))
    }

    var table: SettingsTable {
        let provisional = store.shared.provisionalChanges.first.map {
            SettingsTable.Provisional(
                id: history.id(of: $0.change.stamp), secondsLeft: secondsLeft[$0] ?? Int($0.seconds),
                paths: $0.change.differences.map(\.key.description))
        }
        return SettingsTable(editor, revision: store.shared.number, provisional: provisional)
    }

    /// A TOML comment for each kind of shared file that the cluster has.
    private var sharedFileComments: String {
        var text = ""
        if store.values[.certificate] != nil {
            text += "# The cluster has a certificate of your own. `bramble certificate` shows it.\n"
        }
        if !sshKeys.isEmpty { text += "# The cluster has SSH keys. `bramble ssh-key list` shows them.\n" }
        return text
    }

    func historyEntry(_ change: SettingsChange) -> SettingsHistoryEntry {
        var entry = history.entry(for: change)
        guard change.stamp.source == .join else { return entry }
        let paths = change.differences.filter(\.key.isProtectedArea).map { $0.key.parts[1] }
            .filter { !editor.isPrivate($0) }
        entry.publicPaths = paths.isEmpty ? nil : paths
        return entry
    }

    /// Returns what one change did, or how the settings after `last` differ from those after `first`.
    func difference(of first: String?, until last: String?) throws(SettingsRefusal) -> SettingsChangeReport {
        let change = try history.change(first)
        guard let last else {
            let entry = history.entry(for: change)
            var notes = entry.undoReason.map { ["It was undone automatically. On \(TerminalText.escape($0))"] } ?? []
            if change.stamp.source == .join {
                notes.append("\(TerminalText.escape(entry.node)) joined, and took the cluster's values for its own.")
            }
            return SettingsChangeReport(id: entry.id, differences: entry.differences, notes: notes)
        }
        let (old, new) = (history.values(after: change), history.values(after: try history.change(last)))
        let keys = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
        return SettingsChangeReport(differences: keys.map { SettingDifference($0, from: old[$0], to: new[$0]) })
    }

    func preview(of document: SettingsRequest.Document) throws(SettingsEditError) -> SettingsPreview {
        let file = Configuration.parse(document.text, file: document.name, hostName: ConfigurationFile.hostName)
        guard !file.isRejected else { throw .invalid(file.problems) }
        return SettingsPreview(file: file, store: store)
    }

    private func describe(_ stamp: ChangeStamp) -> String {
        let change = "change \(history.id(of: stamp))"
        guard stamp.source != .automaticUndo else { return "restored when \(change) was undone" }
        let time = stamp.time == 0 ? "" : ", " + DateText.format(stamp.time)
        return "\(stamp.source == .command ? "command" : "bramble.toml") on \(stamp.author), \(change)\(time)"
    }
}
