internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings

/// Turns changes of the settings into events. They name only sections, because read-only users see them.
enum SettingsEvents {
    /// Records the changes that `new` has and `old` lacks.
    static func record(changesFrom old: SettingsStore, to new: SettingsStore, in daemonState: DaemonState) {
        let snapshot = daemonState.snapshot
        // A node that is catching up gets changes that were made long ago.
        guard let node = snapshot.node, node.hasCurrentSettings else { return }
        let before = Dictionary(old.shared.history.map { ($0.stamp.nonce, $0) }) { first, _ in first }
        for change in new.shared.history.reversed() where [.command, .file].contains(change.stamp.source) {
            let (stamp, sections) = (change.stamp, sections(of: change))
            if before[stamp.nonce] == nil, !sections.isEmpty {
                let text = "Change \(stamp.number) of the settings, by \(stamp.author): \(sections)."
                if stamp.author == snapshot.configuration.node.name {
                    daemonState.events.record(.settings, text)
                } else if !node.members.contains(where: { $0.info.name == stamp.author }) {
                    // It has come from another home.
                    daemonState.events.observe(.settings, text, key: "settings \(stamp.nonce)")
                }
            }
            if change.undoReason != nil, before[stamp.nonce]?.undoReason == nil {
                let text = "Change \(stamp.number) of the settings was undone automatically."
                daemonState.events.observe(.settings, text, level: .warning, key: "undone \(stamp.nonce)")
            }
        }
    }

    private static func sections(of change: SettingsChange) -> String {
        let names = change.differences.compactMap(\.key.parts.first).map { section in
            ["protect": "private pages", "files": "credentials"][section] ?? "[\(section)]"
        }
        return HumanFormat.list(Set(names).sorted())
    }
}
