internal import CLinux
internal import Glibc
internal import Synchronization

// Releases: which there are, which is active, which may go.
extension ObjectStore {
    static let maxActiveFileBytes = UInt64(maxHistoryLength * 65)

    /// Stores a manifest, unless it is there already. Its objects should be in the store by now.
    @discardableResult
    public func save(_ manifest: Manifest) throws(StoreError) -> ReleaseID {
        let file = "releases/\(manifest.id)"
        // One that can't be read is written anew.
        if (try? verifyManifest(manifest.id)) != nil { return manifest.id }
        try directory.writeAtomically(file, in: "releases", with: manifest.encoded)
        return manifest.id
    }

    /// The manifest of a release, checked against its name.
    public func manifest(_ id: ReleaseID) throws(StoreError) -> Manifest {
        guard let text = try directory.read("releases/\(id)", limit: UInt64(Manifest.maximumEncodedBytes)) else {
            throw .releaseMissing(id)
        }
        guard let manifest = try? Manifest(decoding: text), manifest.id == id else { throw .releaseCorrupt(id) }
        return manifest
    }

    /// When a release came into the store, in seconds of the wall clock as it was then; nil if it is not there.
    public func savedAt(_ id: ReleaseID) throws(StoreError) -> UInt64? {
        let name = "releases/\(id)"
        guard let file = try directory.open(name) else { return nil }
        switch file.status() {
        case .success(let status): return UInt64(max(0, status.st_mtim.tv_sec))
        case .failure(let code): throw directory.error("check", name, code)
        }
    }

    /// Whether the manifest of a release is there and is what its name stands for: an error if not. Nothing of it is kept in
    /// memory.
    func verifyManifest(_ id: ReleaseID) throws(StoreError) {
        let name = "releases/\(id)"
        guard let file = try directory.open(name) else { throw .releaseMissing(id) }
        switch ObjectBatch(directory).hash(file.fd, limit: UInt64(Manifest.maximumEncodedBytes) + 1) {
        case .success(let hash): if hash.digest != id.digest { throw .releaseCorrupt(id) }
        case .failure(let code): throw directory.error("read", name, code)
        }
    }

    /// All releases in the store, in the order of their IDs.
    public var releases: [ReleaseID] {
        get throws(StoreError) { try directory.names(in: "releases").compactMap { ReleaseID($0) } }
    }

    /// The active release; nil if there was none yet.
    public var active: ReleaseID? {
        get throws(StoreError) { try history.first }
    }

    /// The active release and those that were active before it, the latest first, each once.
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

    /// Makes a release in the store the active one. Does nothing if it is.
    public func activate(_ id: ReleaseID) throws(StoreError) {
        try directory.activationLock.withLock { _ throws(StoreError) in
            try verifyManifest(id)
            let history = try historyOrEmpty()
            guard history.first != id else { return }
            let remembered = ([id] + history.filter { $0 != id }).prefix(Self.maxHistoryLength)
            try directory.writeAtomically("active", in: ".", with: Array(remembered.map { "\($0)\n" }.joined().utf8))
        }
    }

    /// The history; empty if its file is damaged, for then a new activation must repair it.
    func historyOrEmpty() throws(StoreError) -> [ReleaseID] {
        do { return try history } catch {
            if case .fileCorrupt = error { return [] }
            throw error
        }
    }
}

/// What ``ObjectStore/removeUnreferenced(keeping:)`` removed.
public struct GarbageCollectionStats: Sendable, Equatable {
    /// How many manifests.
    public var releases = 0
    /// How many objects.
    public var objects = 0
    /// How many bytes of objects.
    public var bytes: UInt64 = 0
}

// Garbage collection.
extension ObjectStore {
    /// Removes all releases but these and the active one, and all objects that none of those that stay names.
    ///
    /// What a ``ReleaseTransfer`` is bringing stays, too, and so does the release that such a one brought last.
    ///
    /// If the manifest of one that stays is damaged, nothing is removed. Descriptors that are open stay readable.
    /// Objects that were put but are in no kept manifest yet go, too: keep the manifest first, or use
    /// ``importAndActivate(_:keepingPrevious:and:while:prepare:)``, which can't meet with this.
    @discardableResult
    public func removeUnreferenced(keeping releases: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        try directory.releasesLock.withLock { _ throws(StoreError) in try removeUnreferencedLocked(keeping: releases) }
    }

    /// The same for a caller that holds the lock on releases.
    func removeUnreferencedLocked(keeping wanted: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        try directory.activationLock.withLock { _ throws(StoreError) in try removeAll(except: wanted) }
    }

    private func removeAll(except wanted: [ReleaseID]) throws(StoreError) -> GarbageCollectionStats {
        let present = try releases
        var kept = Set(wanted)
        if let active = try active { kept.insert(active) }
        kept.formUnion(directory.pinnedReleases.withLock { $0 })
        var referenced = ReferencedObjects()
        let transfers = directory.transfers.withLock { $0 }
        if let latest = transfers.lastCompleted, (try? verifyManifest(latest)) != nil { kept.insert(latest) }
        for transfer in transfers.active { referenced.add(transfer.manifest) }
        for id in present where kept.contains(id) { referenced.add(try manifest(id)) }
        var removed = GarbageCollectionStats()
        let partialObjects = directory.transfers.withLock { transfers in
            defer { transfers.partialObjects = [:] }
            return transfers.partialObjects.values
        }
        for object in partialObjects { try directory.remove(object.file.name) }
        // Manifests first: a crash in between leaves objects too many, never a release with objects missing.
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

/// The objects that some releases name, eight bytes for each: a set of whole hashes takes many times as much.
struct ReferencedObjects {
    /// The first words of the hashes, each once, in order.
    private var prefixes: [UInt64] = []

    mutating func add(_ manifest: Manifest) {
        prefixes += manifest.entries.lazy.map(\.object.digest.words.0)
        prefixes.sort()
        var count = 0
        for word in prefixes where count == 0 || prefixes[count - 1] != word {
            prefixes[count] = word
            count += 1
        }
        prefixes.removeSubrange(count...)
    }

    /// Whether one of the releases names the object. It may say yes to another object, once in a million million years; that
    /// one then stays for nothing.
    func contains(_ id: ObjectID) -> Bool {
        let wanted = id.digest.words.0
        let index = partitionPoint(of: prefixes.count) { prefixes[$0] < wanted }
        return index < prefixes.count && prefixes[index] == wanted
    }
}
