import ClusterState
import NodeCore
import Publishing
import Wire

/// Changing, storing and observing the cluster's settings.
extension NodeHost {
    var settings: SettingsObservation? {
        var observation = settingsDaemon.observation
        observation.node = node.session.node
        return observation
    }

    /// Simulates `bramble config set`, `unset` and `bramble password`.
    mutating func changeSettings(_ edits: [SettingEdit], at now: Instant) -> [HostAction] {
        let id = settingsDaemon.startProposal(edits)
        let proposal = SettingsProposal(edits, source: .command, time: node.site.clock.milliseconds / 1000)
        return execute(node.updateSettings(at: now) { $0.propose(proposal, id: id) }, at: now)
    }

    mutating func completeSettingsOperations(at now: Instant) -> [HostAction] {
        var actions: [HostAction] = []
        while let (writes, notify) = settingsDaemon.completeNextOperation(isDiskFull: store.isFull, at: now) {
            actions += writes + execute(node.updateSettings(at: now, notify), at: now)
        }
        return actions
    }
}

extension SettingEdit {
    /// Sets an ordinary setting, or unsets it.
    static func setting(_ name: String, to value: String?) -> SettingEdit { SettingEdit(SettingKey([name]), to: value) }

    /// Protects a path, or removes its protection.
    static func protection(of path: String, _ isProtected: Bool = true) -> SettingEdit {
        SettingEdit(SettingKey(["protect", path]), to: isProtected ? SettingKey.protectedAreaValue : nil)
    }

    /// The edit as it appears in traces.
    var text: String { "\(key.parts.joined(separator: "."))=\(value ?? "default")" }
}

extension SettingValues {
    /// The values as edits, sorted by key.
    var edits: [SettingEdit] { sorted { $0.key < $1.key }.map { SettingEdit($0.key, to: $0.value) } }

    /// The values as they appear in traces.
    var text: String { edits.map(\.text).joined(separator: " ") }
}
