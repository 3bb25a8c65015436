internal import Releases

/// Checks that a backup has exactly the releases of its index, each with all its objects.
struct ReleaseTracker {
    /// The folders with plain files, for each release of the index.
    private var folders: [ReleaseID: [String]] = [:]
    private var completed = Set<ReleaseID>()
    private var current: Manifest?
    private var objects = ObjectSet()
    /// What the index still allows.
    private var (remainingBytes, maxObjects) = (UInt64(0), 0)

    init() {}

    init(_ index: BackupIndex) {
        for release in index.releaseIDs { folders[release] = [] }
        for site in index.sites {
            if let id = site.current.flatMap({ ReleaseID($0) }) { folders[id]?.append(BackupFormat.folder(of: site)) }
        }
        (remainingBytes, maxObjects) = (index.storeBytes, index.objects)
    }

    var isComplete: Bool { completed.count == folders.count }

    /// Begins a release. Returns nil if it has come before, as the current release of another site.
    mutating func begin(_ id: ReleaseID, text: [UInt8]) throws(BackupError) -> Manifest? {
        guard folders[id] != nil, let manifest = try? Manifest(decoding: text), manifest.id == id else {
            throw .damaged("the list of a release's files is invalid")
        }
        current = manifest
        guard !completed.contains(id) else { return nil }
        try take(UInt64(text.count))
        return manifest
    }

    /// Returns the object in the entry with this name; nil if the entry is something else.
    func object(named name: String) throws(BackupError) -> ObjectID? {
        guard let current else { return nil }
        if let id = name.removingPrefix(BackupFormat.objectsFolder).flatMap({ ObjectID($0) }) { return id }
        guard let path = folders[current.id]?.lazy.compactMap({ name.removingPrefix($0) }).first else { return nil }
        guard let entry = current.files[path] else { throw .damaged("it has a file that its release doesn't list") }
        return entry.object
    }

    /// Counts an object of the current release, and returns whether it is new.
    mutating func add(_ id: ObjectID, size: UInt64) throws(BackupError) -> Bool {
        guard objects.insert(id, size: size) else { return false }
        guard objects.count <= maxObjects, current.map({ completed.contains($0.id) }) == false else {
            throw .damaged("it has more files than its index says")
        }
        try take(size)
        return true
    }

    /// Ends the current release, and returns its ID unless it has come before.
    mutating func end() throws(BackupError) -> ReleaseID? {
        guard let manifest = current else { return nil }
        current = nil
        guard completed.insert(manifest.id).inserted else { return nil }
        guard manifest.entries.allSatisfy({ objects.contains($0.object, size: $0.size) }) else {
            throw .damaged("a release lacks a file")
        }
        return manifest.id
    }

    private mutating func take(_ bytes: UInt64) throws(BackupError) {
        guard bytes <= remainingBytes else { throw .damaged("it is larger than its index says") }
        remainingBytes -= bytes
    }
}
