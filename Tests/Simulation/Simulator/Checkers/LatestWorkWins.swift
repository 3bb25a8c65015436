import ClusterState
import Wire

/// Checks that a card that has acknowledged a release, a site's removal or a setting never goes back to earlier work:
/// work that the author knew, or that had ended before while the clocks could tell. Convergence extends this to all cards.
///
/// A wall clock may become right during a command, but not wrong.
struct LatestWorkWins: Checker {
    /// Changes in quick succession run ahead of the wall clock, by a millisecond each.
    private static let resolution = Duration.milliseconds(10)

    private var ledger = WorkLedger()
    private var watcher = SettingsWatcher()
    private var undone: Set<Work> = []
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        var cards = ledger.updates(in: world, at: now).map(\.card)
        for update in watcher.updates(in: world) {
            cards.append(update.card)
            undone.formUnion(update.settings.undoneEdits.map(Work.init))
            for event in update.newEvents.flatMap({ $0.workEvents(on: update.card.host) }) {
                ledger.record(event, on: update.card.host, in: world, at: now)
            }
        }
        for card in cards {
            for entry in ledger.stored(on: card) where !undone.contains(entry.work) {
                guard let current = rival(of: entry, on: card, in: world), current != entry.work else { continue }
                let sources = ledger.entries.filter { $0.work == current }
                // After a rollback, a release doesn't tell which of its publications the author knew.
                let wasKnown = sources.count == 1 && current.value.map(entry.known.contains) == true
                if wasKnown || sources.allSatisfy({ isLater(entry, than: $0) }) {
                    return violation(at: now, "\(card.host) has \(current) after \(entry.work)")
                }
            }
        }
        return nil
    }

    /// Returns what is in force for an entry's subject; nil where other checkers apply.
    private func rival(of entry: WorkLedger.Entry, on card: Card, in world: some WorldView) -> Work? {
        let subject = entry.work.subject
        switch subject {
        case .token: return nil
        case .setting(let key):
            return key.isProtection ? nil : Work(subject: subject, value: world.settings(of: card.host)?.values[key])
        case .site(let host):
            // A peer may have the record of the main site's release without its files.
            guard host != nil || card == entry.card, !ledger.isRemoved(entry.work) else { return nil }
            return world.work(of: card.host)?.value(of: subject).map { Work(subject: subject, value: $0) }
        }
    }

    private func isLater(_ entry: WorkLedger.Entry, than other: WorkLedger.Entry) -> Bool {
        if case .site = entry.work.subject, entry.work.value == nil { return false }
        // After an undo, the history's times decide, and those are in seconds.
        let resolution = undone.contains { $0.subject == entry.work.subject } ? .seconds(1) : Self.resolution
        guard entry.clock == .right, let end = other.ended, end.advanced(by: resolution) < entry.began else {
            return false
        }
        // A time in the future passes on to the changes that follow it.
        return !ledger.entries.contains {
            $0.work.subject == other.work.subject && $0.clock == .farFuture && $0.began <= end
        }
    }
}

extension Work {
    fileprivate init(_ edit: SettingEdit) { self.init(subject: .setting(edit.key), value: edit.value) }
}

extension SettingsEvent {
    fileprivate func workEvents(on host: HostID) -> [WorkEvent] {
        switch self {
        case .proposed(let edits), .readFile(let edits): edits.map { .began(Work($0)) }
        // Of several edits, some may have changed nothing.
        case .finished(let edits, .applied(.some, _)) where edits.count == 1:
            edits.map { .ended(Work($0), storedOn: [host.description]) }
        case .finished(let edits, _): edits.map { .ended(Work($0), storedOn: []) }
        case .readFirstFile, .published: []
        }
    }
}
