internal import Deploying
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Synchronization

/// Finds the objects of a bucket in the store, so that they aren't downloaded again. It writes nothing to the card.
final class BucketCache: Sendable {
    private let store: ObjectStore
    /// The content of each object that was read or found, by key and entity tag.
    private let known = Mutex([Tag: ObjectID]())

    private struct Tag: Hashable {
        let key: [UInt8]
        let etag: String

        init(_ file: BucketContents.Object) { (key, etag) = (Array(file.key.utf8), file.etag) }
    }

    init(store: ObjectStore) { self.store = store }

    /// Forgets all other objects.
    func keep(only files: [BucketContents.Object]) {
        known.withLock { known in
            var kept: [Tag: ObjectID] = [:]
            for tag in files.lazy.map({ Tag($0) }) { kept[tag] = known[tag] }
            known = kept
        }
    }

    /// Records an object's content.
    func remember(_ file: BucketContents.Object, as id: ObjectID?) {
        if !file.etag.isEmpty { known.withLock { $0[Tag(file)] = id } }
    }

    /// Reads a release's list of files.
    func manifest(_ release: ReleaseID?) async -> Manifest? {
        guard let release else { return nil }
        return try? await BlockingThread.run(name: "bramble-source", keepsCapabilities: true) {
            try store.manifest(release)
        }
    }

    /// Returns the object's content if the store has it undamaged.
    /// - Parameter candidate: The site's file at the same path. It counts if its MD5 is the entity tag, so that a
    ///   restart or a takeover causes no downloads.
    func find(_ file: BucketContents.Object, candidate: Manifest.Entry?) async -> BucketFile? {
        let knownID = known.withLock { $0[Tag(file)] }
        guard let id = knownID ?? candidate?.object, let object = await open(id, as: file.key),
            knownID != nil || object.size == file.size
        else { return nil }
        var hasher = ObjectHasher()
        do { try await object.read { hasher.update($0) } } catch { return nil }
        guard hasher.id == id, knownID != nil || hasher.etag == file.etag else { return nil }
        // An object keeps its entity tag when it gets a `Content-Encoding` later.
        if await object.looksEncoded { return nil }
        remember(file, as: id)
        return object
    }

    /// Whether a release seems to have undecoded objects. Uploaders compress by file type, and some only above a size,
    /// so this reads the largest file of each type.
    func hasEncodedFiles(_ manifest: Manifest) async -> Bool {
        for suffix in [".html", ".css", ".js", ".json", ".xml", ".svg", ".txt", ".wasm"] {
            let entries = manifest.entries.lazy.filter { $0.path.hasSuffix(suffix) && !$0.path.hasPrefix(".") }
            guard let entry = entries.max(by: { $0.size < $1.size }) else { continue }
            if await open(entry.object, as: entry.path)?.looksEncoded == true { return true }
        }
        return false
    }

    private func open(_ id: ObjectID, as key: String) async -> BucketFile? {
        guard let object = await StoredObject.open(id, in: store) else { return nil }
        return BucketFile(key: key, size: Int(object.size)) { try await object.read($0) }
    }
}

/// An open object of the store, which stays readable if it is removed meanwhile.
final class StoredObject: Sendable {
    private let file: OpenObject

    private static let chunkSize = 256 << 10

    private init(_ file: consuming OpenObject) { self.file = file }

    /// The size in bytes.
    var size: UInt64 { file.size }

    /// Opens an object; nil if the store lacks it.
    static func open(_ id: ObjectID, in store: ObjectStore) async -> StoredObject? {
        try? await BlockingThread.run(name: "bramble-source", keepsCapabilities: true) {
            StoredObject(try store.open(id))
        }
    }

    /// Passes the content to `consume`, in chunks.
    func read(_ consume: ([UInt8]) async throws -> Void) async throws {
        var offset: UInt64 = 0
        while offset < size {
            let chunk = try await BlockingThread.run(name: "bramble-source", keepsCapabilities: true) {
                var buffer = [UInt8](repeating: 0, count: Int(min(size - offset, UInt64(Self.chunkSize))))
                let count = pread(file.descriptor, &buffer, buffer.count, off_t(offset))
                return Array(buffer.prefix(max(0, count)))
            }
            guard !chunk.isEmpty else { throw SystemError(operation: "read a stored file", code: EIO) }
            try await consume(chunk)
            offset += UInt64(chunk.count)
        }
    }
}
