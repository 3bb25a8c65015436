package import ClusterState
internal import Publishing
public import Releases

/// What a home stores when it takes an entry from another one.
///
/// A local change needs no receipt. Its stamp follows from the last receipt and from how far the home's own revision
/// has advanced since. So every node computes the same stamp, also for changes that no worker has seen.
public struct SyncReceipt: Hashable, Sendable {
    /// The entry's stamp.
    package var stamp: SyncStamp
    /// The fingerprint of the entry's value.
    package var fingerprint: UInt64
    /// The register's revision once the home has the value.
    package var revision: UInt64
    /// The entry's value, unless it is a setting. Those are stored in the same write as their receipt.
    package var value: SyncValue?
    /// The entry's place in the order.
    package var order: CausalStamp?
    /// The register's place once the home has the value, if that is known. It is later than `order` if the value has
    /// replaced one that only this home had. Unlike `revision`, it means the same on a card that was off.
    var localTime: HybridTime?

    /// Creates the receipt for an entry.
    package init(_ entry: SyncEntry, of key: SyncKey, revision: UInt64, localTime: HybridTime? = nil) {
        self.init(
            stamp: entry.stamp, fingerprint: entry.value.fingerprint, revision: revision,
            value: key.setting == nil ? entry.value : nil)
        (order, self.localTime) = (entry.order, localTime)
    }

    init(stamp: SyncStamp, fingerprint: UInt64, revision: UInt64, value: SyncValue?) {
        (self.stamp, self.fingerprint, self.revision, self.value) = (stamp, fingerprint, revision, value)
    }
}

/// One register as the home's own stores have it.
public struct SyncRegister: Hashable, Sendable {
    /// The value in force; nil if there is none.
    package var value: SyncValue?
    /// Increases with every change of the value in this home. It comes from the change's or the release's number.
    package var revision: UInt64
    /// The last entry that the home has taken; nil if there was none.
    package var receipt: SyncReceipt?
    /// Whether the nodes are switching to another release.
    package var isChanging: Bool
    /// The place of the value in force in this home's order of changes.
    package var order: CausalStamp?
    /// Whether `order` is an estimate for a change by an older version, which other homes can't compare.
    var isEstimated: Bool
    /// Whether the receipt is for a token that this home has revoked.
    var isRevoked = false

    /// Creates a register; by default one that was never written.
    package init(
        value: SyncValue? = nil, revision: UInt64 = 0, receipt: SyncReceipt? = nil, isChanging: Bool = false,
        order: CausalStamp? = nil, isEstimated: Bool = false
    ) {
        (self.value, self.revision, self.receipt) = (value, revision, receipt)
        (self.isChanging, self.order, self.isEstimated) = (isChanging, order, isEstimated)
    }

    /// The place of the value in force, unless it is an estimate.
    var exactOrder: CausalStamp? { isEstimated ? nil : order }

    /// Whether nothing has changed the register since it took the receipt's value.
    package var isAsReceived: Bool {
        guard let receipt, matchesReceipt else { return false }
        guard let time = receipt.localTime, let exactOrder else { return revision <= receipt.revision }
        return exactOrder.time == time
    }

    /// Whether the value in force is the one of the receipt.
    var matchesReceipt: Bool { receipt?.fingerprint == value.fingerprint }

    /// Whether the receipt's value isn't in force yet, or never will be because the worker stopped in between.
    package func isIncomplete(_ key: SyncKey) -> Bool {
        if let time = receipt?.localTime, let exactOrder, exactOrder.time > time { return false }
        return key.setting == nil && !matchesReceipt && revision < receipt?.revision ?? 0
    }

    /// Returns the register's entry.
    /// - Parameter author: This home; nil if it may not write.
    package func entry(_ key: SyncKey, author: HomeID?) -> SyncEntry {
        if let receipt, isIncomplete(key) || isAsReceived || author == nil && (matchesReceipt || isRevoked) {
            return SyncEntry(
                value: key.setting == nil ? receipt.value : value, stamp: receipt.stamp, order: receipt.order)
        }
        guard let author else { return SyncEntry(value: value, stamp: .unshared) }
        let steps = revision - min(revision, receipt?.revision ?? 0)
        var order = exactOrder
        // A restored value has a new place in this home, so the changes after it don't include the original one.
        if receipt?.localTime == nil, let received = receipt?.order {
            order = order?.raised(above: received).including(received)
        }
        return SyncEntry(
            value: value, stamp: (receipt?.stamp ?? .unshared).advanced(by: steps + 1, in: author), order: order)
    }
}

/// An entry that a home has to store.
public struct SyncUpdate: Hashable, Sendable {
    /// The register.
    public let key: SyncKey
    /// The new entry.
    public let entry: SyncEntry
    /// The register that the update was computed from. The update is void once the register has changed.
    package let basis: SyncRegister
    /// Whether the value in force changes. Otherwise only the receipt does.
    public package(set) var changesValue: Bool
    /// Whether the update makes private pages public.
    public package(set) var opensPages = false
    /// The updates to store together with this one: the record of a release that it supersedes.
    package var companions: [SyncUpdate] = []
    /// The place that the value gets in this home. If nil, a changed value gets that of a new change.
    private(set) var localOrder: CausalStamp?

    package init(_ key: SyncKey, _ entry: SyncEntry, basis: SyncRegister?) {
        (self.key, self.entry, self.basis) = (key, entry, basis ?? SyncRegister())
        changesValue = self.basis.value.fingerprint != entry.value.fingerprint
    }

    /// Creates an update that keeps the entry's place, unless that wouldn't win in this home.
    /// - Parameter isConflict: Whether the value in force has lost unseen, which the local order then shows.
    package init(_ key: SyncKey, _ entry: SyncEntry, replacing own: SyncEntry, isConflict: Bool, basis: SyncRegister?) {
        self.init(key, entry, basis: basis)
        guard let order = entry.order, !key.isSuperseded, changesValue || order.time != own.order?.time else { return }
        localOrder = basis?.order.map { (isConflict ? order : order.including($0)).raised(above: $0) } ?? order
    }

    /// Dates an older version's write if its age is known, so that it doesn't win over later work on a card that is off.
    package mutating func estimateOrder(isOwnWrite: Bool) {
        let time = entry.value?.release.flatMap { $0.isTimeKnown ? $0.time : nil }
        guard changesValue, key.setting != nil || key.isSite && entry.value != nil, isOwnWrite || time != nil else {
            return
        }
        localOrder = HybridClock(legacyNumber: 0, seconds: time ?? 0).stamp(after: [basis.order].compactMap { $0 })
    }

    /// Returns the receipt to store with the update.
    func receipt(revision: UInt64) -> SyncReceipt {
        let unchanged =
            basis.isAsReceived && basis.receipt?.order != nil ? basis.receipt?.localTime : basis.exactOrder?.time
        return SyncReceipt(
            entry, of: key, revision: revision, localTime: localOrder?.time ?? (changesValue ? nil : unchanged))
    }

    /// The release that must be in the store first; nil if the update needs none.
    public var releaseToFetch: ReleaseID? { changesValue ? entry.value?.release?.edition.release : nil }

    /// The release that this home serves and that loses against this concurrent update; nil if there is none.
    public var supersededRelease: ReleaseID? { companions.first?.entry.value?.release?.edition.release }

    /// The update that only stores the receipt.
    public var withoutValue: SyncUpdate {
        var update = self
        (update.changesValue, update.localOrder) = (false, nil)
        return update
    }
}
