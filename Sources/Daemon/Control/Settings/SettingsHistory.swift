internal import ClusterState
internal import ControlAPI
internal import Settings

/// Names, compares and reverses the changes in the history of the cluster's settings.
struct SettingsHistory {
    /// Newest first.
    let changes: [SettingsChange]
    private let values: SettingValues

    private static let suffixLength = 4

    init(_ shared: SharedSettings) { (changes, values) = (shared.effectiveHistory, shared.values) }

    /// Returns the number of a change, with the start of its nonce if concurrent changes share the number.
    func id(of stamp: ChangeStamp) -> String {
        let stamp =
            changes.first { $0.stamp.kept.isSameWrite(as: stamp) || $0.stamp.nonce == stamp.nonce }?.stamp ?? stamp
        let others = changes.map(\.stamp).filter { $0.number == stamp.number && $0.nonce != stamp.nonce }
        guard !others.isEmpty else { return "\(stamp.number)" }
        let short = Self.digits(of: stamp).prefix(Self.suffixLength)
        let isUnique = !others.contains { Self.digits(of: $0).hasPrefix(short) }
        return "\(stamp.number)-\(isUnique ? String(short) : Self.digits(of: stamp))"
    }

    /// Returns the change with this ID, or the latest one for nil.
    func change(_ id: String?) throws(SettingsRefusal) -> SettingsChange {
        guard let latest = changes.first else { throw SettingsRefusal("The settings have no history yet.") }
        guard let id else { return latest }
        let parts = id.lowercased().split(separator: "-", maxSplits: 1)
        let (number, suffix) = (parts.first.flatMap { UInt64($0) }, parts.dropFirst().first ?? "")
        let matches = changes.filter { $0.stamp.number == number && Self.digits(of: $0.stamp).hasPrefix(suffix) }
        guard let match = matches.first else {
            throw SettingsRefusal(
                "There is no change \(TOMLNode.quoted(id)) in the history, which keeps at most the last "
                    + "\(SharedSettings.maxHistoryCount). `bramble config history` lists them.")
        }
        guard matches.count == 1 else {
            let ids = HumanFormat.list(matches.map { self.id(of: $0.stamp) }, "or")
            throw SettingsRefusal("Several changes have the number \(match.stamp.number). Write \(ids).")
        }
        return match
    }

    /// Returns a change for display.
    func entry(for change: SettingsChange) -> SettingsHistoryEntry {
        let stamp = change.stamp
        let source =
            switch stamp.source {
            case .command where stamp.conflictWinner != nil: "conflict"
            case .command, .automaticUndo: "command"
            case .file: "file"
            case .firstFile: "first_file"
            case .join: "join"
            }
        let lost = Set(change.lastingDifferences.filter { hasLost($0, in: change) }.map(\.key))
        var entry = SettingsHistoryEntry(
            id: id(of: stamp), number: stamp.number, time: stamp.time == 0 ? nil : stamp.time, node: stamp.author,
            source: source,
            differences: change.differences.map {
                SettingDifference($0.key, from: $0.before, to: $0.after, hasLost: lost.contains($0.key))
            })
        entry.undoReason = change.undoReason
        return entry
    }

    /// Returns the values directly after a change, by reversing all later ones.
    func values(after change: SettingsChange) -> SettingValues {
        var result = values
        for later in changes.prefix(while: { $0.stamp != change.stamp }) {
            for difference in later.lastingDifferences where !hasLost(difference, in: later) {
                result[difference.key] = difference.before
            }
        }
        return result
    }

    /// Returns the change to undo, and the edits that restore the values before it. For a join, those are the values
    /// that the node had.
    ///
    /// Without an ID, it is the latest change by a person. It must not have been undone automatically, and nothing may
    /// have overwritten it.
    func undo(_ id: String?) throws(SettingsRefusal) -> (id: String, edits: [SettingEdit]) {
        let change = if let id { try change(id) } else { try latestByPerson() }
        let differences = change.stamp.source == .join ? change.differences : change.lastingDifferences
        return (self.id(of: change.stamp), differences.map { SettingEdit($0.key, to: $0.before) })
    }

    private func latestByPerson() throws(SettingsRefusal) -> SettingsChange {
        let byPerson = changes.filter(\.stamp.isByPerson)
        guard let change = byPerson.first else {
            throw SettingsRefusal("The history has no change by a person to undo. `bramble config history` lists it.")
        }
        guard change.undoReason == nil else {
            let earlier = byPerson.first { $0.undoReason == nil }.map { self.id(of: $0.stamp) }
            let advice = earlier.map {
                " To undo the earlier change \($0), look at `bramble config diff \($0)`, and run `bramble config undo \($0)`."
            }
            throw SettingsRefusal(
                "Nothing was changed, because change \(self.id(of: change.stamp)) was already undone automatically."
                    + (advice ?? ""))
        }
        let overwritten = change.differences.filter { values[$0.key] != $0.after }.map(\.key.description)
        guard overwritten.isEmpty else {
            let id = id(of: change.stamp)
            throw SettingsRefusal(
                "Nothing was changed, because another change has set \(HumanFormat.list(overwritten)) since change "
                    + "\(id). Look at `bramble config history`. To undo it anyway, run `bramble config undo \(id)`.")
        }
        return change
    }

    /// Whether a concurrent change won: the value isn't in force, although no later change has replaced it.
    private func hasLost(_ difference: SettingsChange.Difference, in change: SettingsChange) -> Bool {
        values[difference.key] != difference.after
            && !changes.contains { later in
                later.stamp.number > change.stamp.number && later.stamp.conflictWinner == nil
                    && later.lastingDifferences.contains { $0.key == difference.key && $0.before == difference.after }
            }
    }

    private static func digits(of stamp: ChangeStamp) -> String {
        let digits = String(stamp.nonce, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

extension SettingsChange {
    /// What the change has written for good. A join writes nothing, and an automatic undo leaves only new protections.
    fileprivate var lastingDifferences: [Difference] {
        guard stamp.source != .join else { return [] }
        return undoReason == nil ? differences : differences.filter { $0.key.isProtection && $0.after != nil }
    }
}

/// Why a request about the settings is refused, in full sentences without secrets.
struct SettingsRefusal: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
