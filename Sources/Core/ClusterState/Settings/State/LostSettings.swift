internal import Wire

/// Keeps the values that have lost against a change whose author didn't know of them.
///
/// Each such conflict becomes an entry of the history, from the losing value to the winning one. So undoing that entry
/// puts the loser in force, on nodes of older versions too.
public enum LostSettings {
    /// Returns the conflicts whose winning values nothing has changed since, newest first.
    public static func undecided(in settings: SharedSettings) -> [SettingsChange] {
        var later = Set<SettingKey>()
        return settings.history.filter { change in
            guard change.undoReason == nil else { return false }
            defer { later.formUnion(change.differences.map(\.key)) }
            return change.stamp.conflictWinner != nil
                && change.differences.contains {
                    !later.contains($0.key) && settings.registers[$0.key]?.value == $0.after
                }
        }
    }

    /// Adds the entries for the values that `merged` has replaced in these states. All nodes add the same ones.
    static func record(of states: [SharedSettings], in merged: inout SharedSettings) {
        var conflicts: [ChangeStamp: [SettingsChange.Difference]] = [:]
        for state in states {
            for (key, loser) in state.registers where key.isInHistory {
                guard let winner = merged.registers[key], winner.value != loser.value,
                    loser.stamp.isByPerson, winner.stamp.isByPerson, winner.stamp.nonce != loser.stamp.nonce,
                    let lost = state[write: key]?.estimatedOrder, merged.order(of: key)?.includes(lost) == false
                else { continue }
                let isReplaced = merged.history.contains { change in
                    change.stamp.number > loser.stamp.number && change.stamp.nonce != winner.stamp.nonce
                        && change.differences.contains { $0.key == key && $0.before == loser.value }
                }
                var stamp = winner.stamp
                stamp.number = 0
                if !isReplaced {
                    conflicts[stamp, default: []].append(.init(key: key, before: loser.value, after: winner.value))
                }
            }
        }
        for (winner, differences) in conflicts.sorted(by: { $0.key.nonce < $1.key.nonce }) {
            record(differences, wonBy: winner, in: &merged)
        }
    }

    /// Decides between concurrent writes that were never compared, because an undone change had replaced one of them.
    ///
    /// All versions restore the first write that stands in the history, so the winner needs an entry on top. The
    /// history only has wall times, in seconds.
    static func record(belowUndoOf key: SettingKey, in settings: inout SharedSettings) {
        var replaced = Set<String?>()
        let heads = settings.writes(of: key).filter { write in
            let isReplaced = replaced.contains(write.difference.after)
            if write.stands || isReplaced { replaced.formUnion([write.difference.before, write.difference.after]) }
            return write.stands && !isReplaced
        }
        guard let first = heads.first, first.stamp.time > 0,
            let latest = heads.max(by: { $0.stamp.time < $1.stamp.time }), latest.stamp.time > first.stamp.time
        else { return }
        let difference = SettingsChange.Difference(
            key: key, before: first.difference.after, after: latest.difference.after)
        record([difference], wonBy: latest.stamp, in: &settings)
    }

    private static func record(
        _ differences: [SettingsChange.Difference], wonBy winner: ChangeStamp, in settings: inout SharedSettings
    ) {
        // Entries at the same position must be equal, so the nonce is a hash of the contents.
        var contents = ByteWriter()
        contents.writeChange(SettingsChange(stamp: winner, differences: differences.sorted { $0.key < $1.key }))
        let stamp = ChangeStamp(
            number: max(settings.highestNumber, settings.number + 1), nonce: Checksum64.of(contents.bytes),
            source: .command, author: winner.author, time: winner.time,
            seniority: winner.conflictWinner ?? winner.nonce)
        settings.record(differences, stamp: stamp)
    }
}
