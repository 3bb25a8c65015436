import ClusterState
import Wire

/// Checks that a value that was replaced on a card never returns there, unless all that replaced it was undone
/// automatically. Every value must be set only once. Protections are left to `PrivatePagesFailClosed`.
struct NoOldValueComesBack: Checker {
    private var watcher = SettingsWatcher()
    /// The values that each card has had for each setting, in order.
    private var sequences: [Card: [SettingKey: [SettingEdit]]] = [:]
    private var undone: Set<SettingEdit> = []
    /// First files have no order among themselves, so they may replace each other.
    private var firstFiles: Set<SettingEdit> = []
    /// The cards that have read each edit of a file. A copy of the card makes the same change again.
    private var readers: [SettingEdit: Set<Card>] = [:]
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for update in watcher.updates(in: world) {
            undone.formUnion(update.settings.undoneEdits)
            for event in update.newEvents {
                if case .readFirstFile(let values) = event { firstFiles.formUnion(values.edits) }
                guard case .readFile(let edits) = event else { continue }
                for edit in edits { readers[edit, default: []].insert(update.card) }
            }
            let known = sequences[update.card] ?? [:]
            for key in Set(known.keys).union(update.settings.values.keys).sorted() where !key.isProtection {
                let (current, sequence) = (SettingEdit(key, to: update.settings.values[key]), known[key] ?? [])
                guard current != sequence.last else { continue }
                sequences[update.card, default: [:]][key] = sequence + [current]
                guard current.value != nil, let index = sequence.lastIndex(of: current),
                    firstFiles.contains(current) || readers[current]?.count ?? 0 < 2,
                    let later = sequence[(index + 1)...].first(where: { !mayGiveWay($0, to: current) })
                else { continue }
                return violation(at: now, "\(update.card.host) has \(current.text) again, after \(later.text)")
            }
        }
        return nil
    }

    private func mayGiveWay(_ later: SettingEdit, to earlier: SettingEdit) -> Bool {
        undone.contains(later) || firstFiles.contains(later) && firstFiles.contains(earlier)
    }
}
