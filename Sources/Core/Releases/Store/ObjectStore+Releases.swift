internal import CLinux
internal import Glibc
internal import Synchronization
internal import SystemPackage

// Saving, listing and activating releases.
extension ObjectStore {
    /// The maximum size of the `active` file: 65 bytes per release.
    static let maxActiveFileBytes = UInt64(maxHistoryLength * 65)

    /// Saves a manifest unless it is already stored. Store its objects first.
    @discardableResult
    public func save(_ manifest: Manifest) throws(StoreError) -> ReleaseID {
        let file = "releases/\(manifest.id)"
        // An unreadable or corrupt manifest is rewritten.
        if (try? verifyManifest(manifest.id)) != nil { return manifest.id }
        try directory.writeAtomically(file, in: "releases", with: manifest.encoded)
        try manifestCopies?.save(manifest)
        return manifest.id
    }

    /// Loads a release's manifest and verifies it against the release ID. For a ``SharedManifest``, the file is only
    /// verified.
    public func manifest(_ id: ReleaseID) throws(StoreError) -> Manifest {
        if let shared = directory.sharedManifests.withLock({ $0[id] }) {
            try verifyManifest(id)
            return shared
        }
        return try repairing(id) { () throws(StoreError) in try readManifest(id) }
    }

    /// Runs `read`, and if it fails, once more with the manifest's copy in its place.
    private func repairing<Value>(_ id: ReleaseID, _ read: () throws(StoreError) -> Value) throws(StoreError) -> Value {
        do throws(StoreError) { return try read() } catch {
            guard let manifestCopies else { throw error }
            manifestCopies.restore(id)
            return try read()
        }
    }

    private func readManifest(_ id: ReleaseID) throws(StoreError) -> Manifest {
        guard let text = try directory.read("releases/\(id)", limit: UInt64(Manifest.maximumEncodedBytes)) else {
            throw .releaseMissing(id)
        }
        guard let manifest = try? Manifest(decoding: text), manifest.id == id else { throw .releaseCorrupt(id) }
        return manifest
    }

    /// Returns when a release was saved, in Unix seconds by the wall clock at that time; nil if it is not stored.
    public func savedAt(_ id: ReleaseID) throws(StoreError) -> UInt64? {
        let name = "releases/\(id)"
        guard let file = try directory.open(name) else { return nil }
        return try directory.withStoreError("check", name) { UInt64(max(0, try file.status().st_mtim.tv_sec)) }
    }

    /// Throws unless the release's manifest exists and hashes to `id`. The file is streamed, not loaded into memory.
    func verifyManifest(_ id: ReleaseID) throws(StoreError) {
        try repairing(id) { () throws(StoreError) in try verifyManifest(id, at: "releases/\(id)") }
    }

    func verifyManifest(_ id: ReleaseID, at name: String) throws(StoreError) {
        guard let file = try directory.open(name) else { throw .releaseMissing(id) }
        let hash = try directory.withStoreError("read", name) {
            try ObjectBatch(directory).hash(file.fd, limit: UInt64(Manifest.maximumEncodedBytes) + 1)
        }
        if hash.digest != id.digest { throw .releaseCorrupt(id) }
    }

    /// All releases in the store, in the order of their IDs.
    public var releases: [ReleaseID] {
        get throws(StoreError) { try directory.names(in: "releases").compactMap { ReleaseID($0) } }
    }

    /// The active release, or nil if none has been activated yet.
    public var active: ReleaseID? {
        get throws(StoreError) { try history.first }
    }

    /// The active release followed by previously active ones, newest first and without duplicates.
    public var history: [ReleaseID] {
        get throws(StoreError) {
            guard let text = try directory.read("active", limit: Self.maxActiveFileBytes) else { return [] }
            var releases: [ReleaseID] = []
            for line in text.split(separator: UInt8(ascii: "\n")) {
                guard let digest = Digest256(hexadecimal: line) else { throw .fileCorrupt(path: path + "/active") }
                releases.append(ReleaseID(digest))
            }
            guard !releases.isEmpty, text.last == UInt8(ascii: "\n") else {
                throw .fileCorrupt(path: path + "/active")
            }
            return releases
        }
    }

    /// Activates a stored release. Does nothing if it is already active.
    /// - Parameter replaceOnFullDisk: Durably replaces the file at a path by other means, and returns whether it could.
    public func activate(_ id: ReleaseID, replaceOnFullDisk: (String, [UInt8]) -> Bool = { _, _ in false })
        throws(StoreError)
    {
        try directory.activationLock.withLock { _ throws(StoreError) in
            try verifyManifest(id)
            let history = try historyOrEmpty()
            guard history.first != id else { return }
            let remembered = ([id] + history.filter { $0 != id }).prefix(Self.maxHistoryLength)
            let bytes = Array(remembered.map { "\($0)\n" }.joined().utf8)
            do throws(StoreError) { try directory.writeAtomically("active", in: ".", with: bytes) } catch {
                guard case .noSpace = error, replaceOnFullDisk(path + "/active", bytes) else { throw error }
            }
        }
    }

    /// Returns the history, or an empty list if its file is corrupt, so that the next activation can repair it.
    func historyOrEmpty() throws(StoreError) -> [ReleaseID] {
        do { return try history } catch {
            if case .fileCorrupt = error { return [] }
            throw error
        }
    }
}

/// The amount of data that ``ObjectStore/removeUnreferenced(keeping:)`` removed.
public struct GarbageCollectionStats: Sendable, Equatable {
    /// The number of manifests removed.
    public var releases = 0
    /// The number of objects removed.
    public var objects = 0
    /// The total size of the removed objects in bytes.
    public var bytes: UInt64 = 0
}

// Garbage collection.
extension ObjectStore {
    /// Removes all releases except `releases` and the active one, then all objects that no remaining release
    /// references.
    ///
    /// Pinned releases and objects, the objects of an open ``ReleaseTransfer``, and the last transferred release are
    /// kept too.
    ///
    /// If a kept manifest is corrupt, nothing is removed. Open descriptors stay readable. Objects that no saved
    /// manifest references yet are removed, so save the manifest first or use
    /// ``importAndActivate(_:keepingPrevious:and:compressing:translating:while:prepare:)``, which can't race with this method.
    @discardableResult
    public func removeUnreferenced(keeping releases: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        try directory.releasesLock.withLock { _ throws(StoreError) in try removeUnreferencedLocked(keeping: releases) }
    }

    /// Suspends or resumes all garbage collection. A caller that has lost its list of releases can't say what to keep.
    public func setCollectsGarbage(_ collects: Bool) {
        directory.collectsGarbage.store(collects, ordering: .sequentiallyConsistent)
    }

    /// Like ``removeUnreferenced(keeping:)``, for callers that hold `releasesLock`.
    func removeUnreferencedLocked(keeping wanted: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        try directory.activationLock.withLock { _ throws(StoreError) in try removeAll(except: wanted) }
    }

    /// Performs the garbage collection. The caller holds `releasesLock` and `activationLock`.
    private func removeAll(except wanted: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        guard directory.collectsGarbage.load(ordering: .sequentiallyConsistent) else { return GarbageCollectionStats() }
        manifestCopies?.restoreMissing()
        let present = try releases
        var kept = Set(wanted)
        if let active = try active { kept.insert(active) }
        kept.formUnion(directory.pinnedReleases.withLock { $0 })
        for held in directory.heldReleases.withLock({ $0 }).values { kept.formUnion(held) }
        var referenced = ReferencedObjects()
        let transfers = directory.transfers.withLock { $0 }
        if let latest = transfers.lastCompleted, (try? verifyManifest(latest)) != nil { kept.insert(latest) }
        for transfer in transfers.active { referenced.add(transfer.manifest) }
        for id in present where kept.contains(id) {
            let manifest = try manifest(id)
            referenced.add(manifest)
            try? manifestCopies?.save(manifest)
        }
        try manifestCopies?.removeAll(except: kept.intersection(present))
        var removed = GarbageCollectionStats()
        let partialObjects = directory.transfers.withLock { transfers in
            defer { transfers.partialObjects = [:] }
            return transfers.partialObjects.values
        }
        for object in partialObjects { try directory.remove(object.file.name) }
        // Remove manifests first: a crash then leaves surplus objects, never a release with missing objects.
        for id in present where !kept.contains(id) {
            try directory.remove("releases/\(id)")
            removed.releases += 1
        }
        if removed.releases > 0 { try directory.syncDirectory("releases") }
        for shard in try directory.names(in: "objects") {
            for rest in try directory.names(in: "objects/" + shard) {
                guard let id = ObjectID(shard + rest), !referenced.contains(id) else { continue }
                let size = try size(of: id) ?? 0
                let isRemoved = try directory.pinnedObjects.removeUnlessPinned(id) { () throws(StoreError) in
                    try directory.remove(Self.relativePath(of: id))
                }
                guard isRemoved else { continue }
                removed.bytes += size
                removed.objects += 1
            }
        }
        return removed
    }
}

/// The set of objects that some releases reference. It stores 8 bytes per object, far less than a `Set` of full hashes.
struct ReferencedObjects {
    /// The first 64 bits of each hash, sorted and deduplicated.
    private var prefixes: [UInt64] = []

    mutating func add(_ manifest: Manifest) {
        prefixes += manifest.entries.lazy.map(\.object.prefix)
        prefixes.sort()
        var count = 0
        for word in prefixes where count == 0 || prefixes[count - 1] != word {
            prefixes[count] = word
            count += 1
        }
        prefixes.removeSubrange(count...)
    }

    /// Whether any added release references the object. A false positive is extremely unlikely and only keeps an unused
    /// object.
    func contains(_ id: ObjectID) -> Bool {
        let wanted = id.prefix
        let index = partitionPoint(of: prefixes.count) { prefixes[$0] < wanted }
        return index < prefixes.count && prefixes[index] == wanted
    }
}
