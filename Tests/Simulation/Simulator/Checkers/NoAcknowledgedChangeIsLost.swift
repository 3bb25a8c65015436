import ClusterState
import Wire

/// Checks that each card that has acknowledged a change keeps it in its history, and has either its values or ones
/// that its author hadn't seen. With `SameSettingsAfterHeal`, the change is lost only with all of those cards.
///
/// Every value must be set only once. A change that was undone automatically no longer counts.
struct NoAcknowledgedChangeIsLost: Checker {
    private struct Change {
        let edit: SettingEdit
        /// The values that the author had had before the change.
        let older: Set<SettingEdit>
    }

    private var watcher = SettingsWatcher()
    private var cards: [NodeID: Set<Card>] = [:]
    private var seen: [Card: Set<SettingEdit>] = [:]
    /// One entry for each unfinished proposal. Equal ones can overlap, and then the oldest entry counts for all.
    private var seenAtProposal: [Card: [[SettingEdit]: [Set<SettingEdit>]]] = [:]
    private var acknowledged: [Card: [Change]] = [:]
    /// The settings that a person has unset at some time.
    private var unset: Set<SettingKey> = []
    private var undone: Set<SettingEdit> = []
    /// Values from edited files. A copy of the card makes the same change again.
    private var fileEdits: Set<SettingEdit> = []
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for update in watcher.updates(in: world) {
            record(update)
            let differences = update.settings.history.flatMap(\.differences)
            for change in acknowledged[update.card] ?? [] where !undone.contains(change.edit) {
                let key = change.edit.key
                let current = SettingEdit(key, to: update.settings.values[key])
                let isOlder = current.value == nil ? !unset.contains(key) : change.older.contains(current)
                if current != change.edit, isOlder, !key.isProtection, !fileEdits.contains(current) {
                    return violation(at: now, "\(update.card.host) has \(current.text) after \(change.edit.text)")
                }
                // A full history may have dropped the change.
                guard update.settings.history.count < SharedSettings.maxHistoryCount,
                    !differences.contains(where: { $0.key == key && $0.after == change.edit.value })
                else { continue }
                return violation(at: now, "the history of \(update.card.host) lacks \(change.edit.text)")
            }
        }
        return nil
    }

    private mutating func record(_ update: SettingsWatcher.Update) {
        let card = update.card
        if let node = update.settings.node { cards[node, default: []].insert(card) }
        undone.formUnion(update.settings.undoneEdits)
        for event in update.newEvents {
            switch event {
            // A start ends the unfinished proposals.
            case .readFirstFile: seenAtProposal[card] = nil
            case .readFile(let edits):
                seenAtProposal[card] = nil
                fileEdits.formUnion(edits)
            case .proposed(let edits):
                seenAtProposal[card, default: [:]][edits, default: []].append(seen[card] ?? [])
                unset.formUnion(edits.filter { $0.value == nil }.map(\.key))
            case .finished(let edits, let outcome):
                let older = seenAtProposal[card]?[edits]?.first ?? []
                _ = seenAtProposal[card]?[edits]?.popLast()
                // Of several edits, some may have changed nothing. Cloned cards share a node ID.
                guard case .applied(.some, let confirmed) = outcome, edits.count == 1, let edit = edits.first else {
                    continue
                }
                let change = Change(edit: edit, older: older)
                for holder in [card] + confirmed.compactMap({ cards[$0]?.count == 1 ? cards[$0]?.first : nil }) {
                    acknowledged[holder, default: []].append(change)
                }
            case .published: break
            }
        }
        seen[card, default: []].formUnion(update.settings.values.edits)
    }
}
