import ClusterState
import Wire

/// A host's settings in force, and what has happened to them since its process started.
struct SettingsObservation: Hashable, Sendable {
    var node: NodeID?
    var values: SettingValues = [:]
    var history: [SettingsChange] = []
    var events: [SettingsEvent] = []

    /// The paths that are password-protected.
    var protectedAreas: Set<SettingKey> { Set(values.keys.filter(\.isProtectedArea)) }

    /// The edits that the history says were undone automatically.
    var undoneEdits: [SettingEdit] {
        history.filter { $0.undoReason != nil }.flatMap(\.differences).map { SettingEdit($0.key, to: $0.after) }
    }
}

/// What a person has asked of a host, or was told by it.
enum SettingsEvent: Hashable, Sendable {
    /// The host has started without stored settings, and with this file.
    case readFirstFile(SettingValues)
    /// The host has started, and found these edits in its file.
    case readFile([SettingEdit])
    case proposed([SettingEdit])
    case finished([SettingEdit], ProposalOutcome)
    /// A release was published while these paths were protected. It is named by its file.
    case published(String, protectedAreas: Set<SettingKey>)
}

/// One card in one host. What the host has stored lasts as long as this stays the same.
struct Card: Hashable, Sendable {
    let host: HostID
    let generation: Int
}

/// Tells a checker which hosts' settings have changed since it last looked.
struct SettingsWatcher: Sendable {
    struct Update {
        let card: Card
        let settings: SettingsObservation
        let newEvents: ArraySlice<SettingsEvent>
    }

    private var seen: [HostID: (bootCount: Int, settings: SettingsObservation)] = [:]

    mutating func updates(in world: some WorldView) -> [Update] {
        world.hosts.compactMap { host in
            guard let settings = world.settings(of: host) else { return nil }
            let before = seen[host].flatMap { $0.bootCount == world.bootCount(of: host) ? $0.settings : nil }
            guard settings != before else { return nil }
            seen[host] = (world.bootCount(of: host), settings)
            return Update(
                card: world.card(of: host), settings: settings,
                newEvents: settings.events.dropFirst(before?.events.count ?? 0))
        }
    }
}
