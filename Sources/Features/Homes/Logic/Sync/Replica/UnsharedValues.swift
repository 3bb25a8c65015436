internal import ClusterState
internal import HomeRecords
internal import Publishing
internal import Wire

/// Decides about the values that only this home has: those from before it joined, and a follower's local changes.
///
/// They give way to what the other homes have. Only sites and private paths that the others lack are kept.
struct UnsharedValues {
    private let replica: SyncReplica
    private let incoming: [SyncKey: SyncEntry]
    /// The other home's private paths, in lower case, because the web server ignores case in them.
    private let theirPaths: Set<String>

    init(replica: SyncReplica, incoming: [SyncKey: SyncEntry]) {
        (self.replica, self.incoming) = (replica, incoming)
        theirPaths = Set(incoming.privatePaths.map { $0.lowercased() })
    }

    /// Whether the key has an unshared value that stays although the other home has none.
    func isKept(_ key: SyncKey) -> Bool {
        guard let entry = replica.entries[key], entry.value != nil, !entry.stamp.isShared else { return false }
        guard let path = key.protectedPath else { return key.isSite || key.isSuperseded || key.restrictsPages }
        // This home's users must not get into the other home's private pages.
        return key.isAddWins || !theirPaths.contains(path.lowercased())
    }

    /// The updates that remove the unshared values for which the other home has no entry.
    var removals: [SyncUpdate] {
        replica.entries.compactMap { key, entry in
            guard entry.value != nil, !entry.stamp.isShared, incoming[key] == nil, !isKept(key) else { return nil }
            return SyncUpdate(key, SyncEntry(value: nil, stamp: .unshared), basis: replica.registers[key])
        }
    }

    /// The updates that mark everything as unshared, except for the sites that this home adds to the others.
    ///
    /// The settings come after all others, because the change that stores them ends the joining.
    var updatesForJoining: [SyncUpdate] {
        let added = addedKeys
        var entries: [SyncKey: SyncEntry] = [:]
        for (key, entry) in replica.entries {
            let stamp = added.contains(key) ? (incoming[key]?.stamp ?? .unshared).advanced(in: replica.home) : .unshared
            entries[key] = SyncEntry(value: entry.value, stamp: stamp)
        }
        // Users go at once, because a site from this home would share them.
        for (key, entry) in replica.entries where entry.value != nil && !isKept(key) {
            guard let path = key.protectedPath, entry.value != incoming[key]?.value else { continue }
            entries[key] = SyncEntry(value: nil, stamp: .unshared)
            entries[.area(path)] = SyncEntry(value: .privateArea, stamp: .unshared)
        }
        let updates = entries.sorted { $0.key < $1.key }.map {
            SyncUpdate($0.key, $0.value, basis: replica.registers[$0.key])
        }
        let records = updates.filter { $0.key.setting == nil && !Self.isStored($0) }
        return records.isEmpty ? updates.filter { $0.key.setting != nil } : records
    }

    private static func isStored(_ update: SyncUpdate) -> Bool {
        update.basis.isAsReceived && update.basis.receipt?.stamp == update.entry.stamp
    }

    /// The sites and apps that the other home lacks, with their settings. Tunnels aren't added.
    private var addedKeys: Set<SyncKey> {
        func isMissing(_ key: SyncKey) -> Bool { replica.entries[key]?.value != nil && incoming[key]?.value == nil }
        guard !replica.isFollower else { return [] }
        let sites = replica.entries.keys.filter { $0.isSite && isMissing($0) && $0.host.flatMap(AppSite.tunnel) == nil }
        let settings = sites.compactMap(\.host).map { host in
            SyncKey.setting(SettingKey(AppSite.app(of: host).map { ["app", $0] } ?? ["sites", "\(host)"]))
        }
        return Set(sites + settings.filter(isMissing))
    }
}

extension SyncKey {
    /// Returns the key that says that a path is private.
    static func area(_ path: String) -> SyncKey { .setting(SettingKey(["protect", path])) }
}

extension SyncValue {
    /// The value of a key that says that a path is private.
    static let privateArea = SyncValue.text(SettingKey.protectedAreaValue)
}
