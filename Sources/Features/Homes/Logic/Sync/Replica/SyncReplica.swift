internal import ClusterState
public import HomeRecords
internal import Publishing
public import Releases
internal import Wire

/// One home's replica of what linked homes share: a map of last-writer-wins registers.
///
/// It has no state of its own. It is computed from the home's settings and records, so a new worker continues where the
/// last one stopped. Homes send each other all their ``sharedEntries``, also those from third homes. An entry keeps its
/// stamp on the way, so nothing is sent back as a new change.
public struct SyncReplica: Sendable {
    /// This home.
    let home: HomeID
    /// Whether this home only follows. It then has no writes of its own.
    let isFollower: Bool
    /// Whether this home has joined, and hasn't yet marked what it had before as unshared.
    public let isJoining: Bool
    let registers: [SyncKey: SyncRegister]
    let entries: [SyncKey: SyncEntry]

    /// Creates the replica of a home from its registers.
    public init(home: HomeID, isFollower: Bool, isJoining: Bool, registers: [SyncKey: SyncRegister]) {
        (self.home, self.isFollower, self.isJoining, self.registers) = (home, isFollower, isJoining, registers)
        var entries: [SyncKey: SyncEntry] = [:]
        for (key, register) in registers {
            entries[key] =
                isJoining
                ? SyncEntry(value: register.value, stamp: .unshared)
                : register.entry(key, author: isFollower ? nil : home)
        }
        // A release from this home needs the private paths that only this home has.
        if entries.contains(where: { $0.key.isSite && $0.value.stamp.isShared && $0.value.stamp.home == home }) {
            for (key, entry) in entries where key.restrictsPages && entry.value != nil && !entry.stamp.isShared {
                entries[key] = SyncEntry(value: entry.value, stamp: entry.stamp.advanced(in: home))
            }
        }
        self.entries = entries
    }

    /// The entries to send to other homes; nil if this home has none to give.
    public var sharedEntries: [SyncKey: SyncEntry]? {
        isFollower || isJoining ? nil : entries.filter(\.value.stamp.isShared)
    }

    /// The paths that are private only in this home, sorted.
    public var unsharedPrivatePaths: [String] {
        entries.privatePaths.subtracting(entries.filter(\.value.stamp.isShared).privatePaths).sorted()
    }

    /// Returns what this home can take from another one now. Plan again after storing any of it.
    /// - Parameter incoming: The other home's `sharedEntries`. It must not be a home that only follows.
    public func plan(_ incoming: [SyncKey: SyncEntry]) -> SyncPlan {
        let unshared = UnsharedValues(replica: self, incoming: incoming)
        guard !isJoining else { return SyncPlan(updates: unshared.updatesForJoining) }
        var updates = unshared.removals
        for (key, theirs) in incoming where theirs.value != nil || !unshared.isKept(key) {
            if let update = update(key, merging: theirs) { updates.append(update) }
        }
        var plan = ProtectionOrder(replica: self, incoming: incoming).plan(updates.sorted { $0.key < $1.key })
        // A superseded release is listed below the one that has won, so it waits for that one.
        let changing = Set(updates.filter(\.changesValue).map(\.key))
        plan.updates.removeAll { update in
            let site = SyncKey.site(update.key.host)
            guard update.key.isSite || update.key.isSuperseded else { return false }
            return registers[site]?.isChanging == true || update.key.isSuperseded && changing.contains(site)
        }
        plan.senderReleases = Set(incoming.filter(\.key.isSite).compactMap(\.value.value?.release?.edition.release))
        plan.servesAllSites = !lacksSite(of: incoming)
        plan.isBehind = updates.contains { update in
            let isSite = update.key.isSite && update.key.host.flatMap(AppSite.app) == nil
            return update.changesValue && (isSite || update.key.restrictsPages && update.entry.value != nil)
        }
        // A connector brings visitors, who must not get the site that this home had before.
        if !plan.servesAllSites { plan.updates.removeAll(where: addsTunnel) }
        return plan
    }

    /// Whether an update gives this home a shared tunnel that it doesn't have. Its own may have the same name.
    private func addsTunnel(_ update: SyncUpdate) -> Bool {
        guard update.key.setting?.parts.first == "tunnel" else { return false }
        return update.basis.value == nil || update.entry.value != nil && entries[update.key]?.stamp.isShared != true
    }

    /// Whether the other home has a site of which this one doesn't yet serve any shared release.
    private func lacksSite(of incoming: [SyncKey: SyncEntry]) -> Bool {
        incoming.contains { key, theirs in
            guard key.isSite, theirs.value != nil, key.host.flatMap(AppSite.app) == nil else { return false }
            guard let register = registers[key], entries[key]?.stamp.isShared == true else { return true }
            return register.isChanging || register.isIncomplete(key)
        }
    }

    private func update(_ key: SyncKey, merging theirs: SyncEntry) -> SyncUpdate? {
        let own = entries[key] ?? SyncEntry(value: nil, stamp: .unshared)
        let isIncomplete = registers[key]?.isIncomplete(key) == true
        guard let merged = own.merging(theirs, of: key) else {
            let canResume = isIncomplete && own.value.fingerprint == theirs.value.fingerprint
            return canResume ? SyncUpdate(key, own, replacing: own, isConflict: false, basis: registers[key]) : nil
        }
        let isConflict = !isFollower && own.value.fingerprint != merged.value.fingerprint && !theirs.includes(own)
        var update = SyncUpdate(key, merged, replacing: own, isConflict: isConflict, basis: registers[key])
        if merged.order == nil { update.estimateOrder(isOwnWrite: merged.stamp.home == home) }
        if key.isSuperseded, registers[.site(key.host)]?.value == nil { update.changesValue = false }
        if key.isSite, update.changesValue, own.value != nil, !isIncomplete, isConflict {
            let loser = SyncKey.superseded(key.host, in: home)
            let entry = SyncEntry(
                value: own.value, stamp: (entries[loser]?.stamp ?? .unshared).advanced(in: home), order: own.order)
            // The release is on this home's list already.
            update.companions = [SyncUpdate(loser, entry, basis: registers[loser]).withoutValue]
        }
        return update
    }
}

/// What a home can take from another one.
public struct SyncPlan: Sendable {
    /// The updates that may be stored now, in any order.
    public internal(set) var updates: [SyncUpdate]
    /// The releases that the other home serves.
    public internal(set) var senderReleases: Set<ReleaseID> = []
    /// The paths that stay private until both homes serve the same releases.
    public internal(set) var heldPaths: [String] = []
    /// The paths that `updates` make private again, because the other home has published while they were.
    public internal(set) var restoredPaths: [String] = []
    /// Whether a release waits for private pages that this home doesn't have yet.
    public internal(set) var isReleaseHeld = false
    /// Whether this home serves a shared release of each site that the other home has.
    public internal(set) var servesAllSites = false
    /// Whether the other home has a later release of a site, or a private path that this home lacks.
    public internal(set) var isBehind = false
}

extension [SyncKey: SyncEntry] {
    /// The paths that these entries make private.
    var privatePaths: Set<String> { Set(compactMap { $0.value.value == nil ? nil : $0.key.protectedPath }) }
}
