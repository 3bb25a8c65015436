internal import Publishing
public import Releases

/// What a home stores when it takes an entry from another one.
///
/// A local change needs no receipt. Its stamp follows from the last receipt and from how far the home's own revision
/// has advanced since. So every node computes the same stamp, also for changes that no worker has seen.
public struct SyncReceipt: Hashable, Sendable {
    /// The entry's stamp.
    var stamp: SyncStamp
    /// The fingerprint of the entry's value.
    var fingerprint: UInt64
    /// The register's revision once the home has the value.
    var revision: UInt64
    /// The entry's value, unless it is a setting. Those are stored in the same write as their receipt.
    var value: SyncValue?

    /// Creates the receipt for an entry.
    init(_ entry: SyncEntry, of key: SyncKey, revision: UInt64) {
        self.init(
            stamp: entry.stamp, fingerprint: entry.value.fingerprint, revision: revision,
            value: key.setting == nil ? entry.value : nil)
    }

    init(stamp: SyncStamp, fingerprint: UInt64, revision: UInt64, value: SyncValue?) {
        (self.stamp, self.fingerprint, self.revision, self.value) = (stamp, fingerprint, revision, value)
    }
}

/// One register as the home's own stores have it.
public struct SyncRegister: Hashable, Sendable {
    /// The value in force; nil if there is none.
    var value: SyncValue?
    /// Increases with every change of the value in this home. It comes from the change's or the release's number.
    var revision: UInt64 = 0
    /// The last entry that the home has taken; nil if there was none.
    var receipt: SyncReceipt?
    /// Whether the nodes are switching to another release.
    var isChanging = false

    /// Whether the value in force is the one of the receipt.
    var matchesReceipt: Bool { receipt?.fingerprint == value.fingerprint }

    /// Whether the receipt's value isn't in force yet, or never will be because the worker stopped in between.
    func isIncomplete(_ key: SyncKey) -> Bool {
        key.setting == nil && !matchesReceipt && revision < receipt?.revision ?? 0
    }

    /// Returns the register's entry.
    /// - Parameter author: This home; nil if it may not write.
    func entry(_ key: SyncKey, author: HomeID?) -> SyncEntry {
        if let receipt, isIncomplete(key) || matchesReceipt && (revision <= receipt.revision || author == nil) {
            return SyncEntry(value: key.setting == nil ? receipt.value : value, stamp: receipt.stamp)
        }
        guard let author else { return SyncEntry(value: value, stamp: .unshared) }
        let steps = revision - min(revision, receipt?.revision ?? 0)
        return SyncEntry(value: value, stamp: (receipt?.stamp ?? .unshared).advanced(by: steps + 1, in: author))
    }
}

/// An entry that a home has to store.
public struct SyncUpdate: Hashable, Sendable {
    /// The register.
    public let key: SyncKey
    /// The new entry.
    public let entry: SyncEntry
    /// The register that the update was computed from. The update is void once the register has changed.
    let basis: SyncRegister
    /// Whether the value in force changes. Otherwise only the receipt does.
    public internal(set) var changesValue: Bool
    /// Whether the update makes private pages public.
    public internal(set) var opensPages = false
    /// The updates to store together with this one: the record of a release that it supersedes.
    var companions: [SyncUpdate] = []

    init(_ key: SyncKey, _ entry: SyncEntry, basis: SyncRegister?) {
        (self.key, self.entry, self.basis) = (key, entry, basis ?? SyncRegister())
        changesValue = self.basis.value.fingerprint != entry.value.fingerprint
    }

    /// The release that must be in the store first; nil if the update needs none.
    public var releaseToFetch: ReleaseID? { changesValue ? entry.value?.release?.edition.release : nil }

    /// The release that this home serves and that loses against this concurrent update; nil if there is none.
    public var supersededRelease: ReleaseID? { companions.first?.entry.value?.release?.edition.release }

    /// The update that only stores the receipt.
    public var withoutValue: SyncUpdate {
        var update = self
        update.changesValue = false
        return update
    }
}
