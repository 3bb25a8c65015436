/// Numbers the writes of each setting for linked homes, which compare those numbers.
///
/// A new cluster key restarts the change numbers, and drops all stamps and removals. Revisions must not go back then, so
/// a home carries them over in hidden entries.
public struct SettingRevisions: Sendable {
    private let store: SettingsStore
    private let values: SettingValues

    /// Has how many change numbers were used under former keys.
    private static let offsetKey = SettingKey(SettingKey.homesPrefix + ["offset"])
    /// The start of the keys that have a setting's last revision under a former key.
    private static let formerPrefix = SettingKey.homesPrefix + ["revision"]

    /// Reads the settings in force.
    public init(_ store: SettingsStore) { (self.store, values) = (store, store.values) }

    /// The settings that have a value or were removed, also under a former key.
    public var keys: Set<SettingKey> {
        Set(
            (Array(store.shared.writtenKeys) + values.keys).map { key in
                key.parts.starts(with: Self.formerPrefix)
                    ? SettingKey(Array(key.parts.dropFirst(Self.formerPrefix.count))) : key
            })
    }

    /// The revision of a setting's last write; 0 if there was none. An automatic undo has the number of the change that
    /// it undoes, and counts as the step after it.
    public subscript(key: SettingKey) -> UInt64 {
        let stamp = store.shared.stamp(of: key)
        guard let stamp, stamp.source != .firstFile else {
            return number(at: Self.formerKey(key)) ?? 2 * (stamp?.number ?? 0)
        }
        return 2 * (offset + stamp.number) + (stamp.source == .automaticUndo ? 1 : 0)
    }

    /// The values in force, with the entries that continue the revisions if this cluster is a home.
    public var valuesForNewCluster: SettingValues {
        guard values.keys.contains(where: \.isHomeEntry) else { return values }
        var carried = values.filter { !$0.key.parts.starts(with: Self.formerPrefix) }
        for (key, register) in store.shared.registers where key.isSibling { carried[key] = register.value }
        let (next, settled) = (offset + store.shared.nextNumber, store.settledValues)
        carried[Self.offsetKey] = "\"\(next)\""
        for key in keys where !key.isReceipt && !key.isHomeEntry {
            // An edit of the file that is still to be proposed counts as the next change.
            let revision = values[key] == settled[key] ? self[key] : 2 * next
            // A value that is unchanged since its receipt has the stamp in that receipt.
            guard revision > self[key.receipt] else { continue }
            carried[Self.formerKey(key)] = "\"\(revision)\""
            if values[key.receipt] != nil { carried[Self.formerKey(key.receipt)] = "\"\(self[key.receipt])\"" }
        }
        return carried
    }

    private var offset: UInt64 { number(at: Self.offsetKey) ?? 0 }

    private func number(at key: SettingKey) -> UInt64? {
        values[key].flatMap { UInt32($0.dropFirst().dropLast()) }.map { UInt64($0) }
    }

    private static func formerKey(_ key: SettingKey) -> SettingKey { SettingKey(formerPrefix + key.parts) }
}
