public import ClusterState
public import HomeRecords
public import Publishing
public import Wire

/// The links of a home in a backup.
///
/// A restored cluster numbers its changes anew, so its stamps would say nothing to the other homes. So each register
/// gets a receipt with the stamp that it had in the backup. The home then looks as if it had been off since, and takes
/// what the others have changed meanwhile.
public struct SavedLinks: Sendable {
    /// The names of the other homes.
    public let names: [String]
    private let hiddenValues: SettingValues
    private let entries: [SyncKey: SyncEntry]

    /// Reads a backup's state; nil if it has no linked homes.
    /// - Parameter shares: Whether a home has the same value of a setting as the others.
    public init?(_ store: SettingsStore, sites: SiteReplication?, shares: (Home, SettingKey) -> Bool) {
        guard let homes = StoredHomes(store.values).linked, !homes.others.isEmpty else { return nil }
        names = homes.others.map(\.name)
        // Revisions belong to the cluster that counts them, and an invitation may have been used since.
        let (own, prefix) = ("\(homes.own.id)", SettingKey.homesPrefix)
        let kept = [["key"], ["copying"], [own, "home"], [own, "removed"]].map { prefix + $0 }
        hiddenValues = store.values.filter { key, _ in
            key.parts == SettingKey.receiptPrefix || kept.contains { key.parts.starts(with: $0) }
        }
        let settings = SettingRegisters(store)
        let registers = settings.registers { shares(homes.own, $0) }
            .merging(sites.map { SiteRegisters($0).registers } ?? [:]) { $1 }
        let replica = SyncReplica(
            home: homes.own.id, isFollower: homes.own.followsOnly, isJoining: false, registers: registers)
        entries = settings.isJoining(homes.own) ? [:] : replica.entries
    }

    /// Returns the edits that bring the links up, in a cluster that will have these values.
    public func edits(for values: SettingValues) -> [SettingEdit] {
        let updates = entries.filter { key, entry in key.setting.map { values[$0] == entry.value?.text } ?? false }
            .sorted { $0.key < $1.key }.map { SyncUpdate($0.key, $0.value, basis: nil).withoutValue }
        return hiddenValues.sorted { $0.key < $1.key }.map { SettingEdit($0.key, to: $0.value) }
            + SettingRegisters.edits(for: updates)
    }

    /// Stores the receipts of the tokens and releases, once those are restored. Without a link they have no effect.
    public func storeReceipts(in replication: inout SiteReplication, at now: Instant) -> [SiteReplication.Action] {
        let registers = SiteRegisters(replication).registers
        let records = entries.sorted { $0.key < $1.key }.compactMap { key, entry -> ReceiptRecord? in
            let register = registers[key] ?? SyncRegister()
            guard key.setting == nil, key.isSuperseded || register.value.fingerprint == entry.value.fingerprint else {
                return nil
            }
            return ReceiptRecord(key, SyncReceipt(entry, of: key, revision: register.revision))
        }
        return replication.updateRecords(at: now) { replica in
            for record in records { replica.write(record, to: ReceiptRecord.recordKey(record.key)) }
        }
    }
}
