internal import CLinux
internal import Glibc
internal import SystemPackage

/// The content-addressed store of releases and their objects, in a directory on the node's disk.
///
/// ```
/// format             the version of this layout
/// active             the active release's ID, then the previously active ones, newest first
/// objects/ab/cdef…   a file's content, by its SHA-256
/// releases/…         a manifest, by its SHA-256
/// release-copies/…   its second copy
/// import-cache       the metadata and hashes of the site folder's files at the last import
/// tmp/               files being written; emptied when the store is opened
/// ```
/// Calls block on disk I/O, so don't make them on an event loop. They are thread-safe.
public struct ObjectStore: Sendable {
    let directory: StoreDirectory
    private var copiesManifests = false
    var manifestCopies: ManifestCopies? { copiesManifests ? ManifestCopies(store: self) : nil }

    static let formatMarker = Array("bramble-store 1\n".utf8)
    /// The maximum number of releases listed in the `active` file.
    static let maxHistoryLength = 32

    /// Opens the store in a directory, creating it if needed. Temporary files left by a crash are removed.
    /// - Parameter copiesManifests: Whether to keep each manifest twice. A store that only caches a folder needn't.
    public init(directory path: String, copiesManifests: Bool = false) throws(StoreError) {
        try self.init(directory: path, faultInjector: nil)
        self.copiesManifests = copiesManifests
        manifestCopies?.restoreMissing()
    }

    init(directory path: String, faultInjector: StoreFaultInjector?) throws(StoreError) {
        directory = try StoreDirectory(path, faultInjector: faultInjector)
        try checkFormat()
        for name in ["tmp", "objects", "releases"] { try directory.makeDirectory(name, in: ".") }
        if directory.lockAndCheckSoleUser() { try removeTemporaryFiles() }
        if try directory.size(of: "format") == nil {
            try directory.writeAtomically("format", in: ".", with: Self.formatMarker)
        }
    }

    /// Opens an existing store for reading, without modifying it. Returns nil if the directory can't be opened.
    init?(existing path: String) {
        guard let directory = StoreDirectory(existing: path) else { return nil }
        self.directory = directory
    }

    /// The path of the store's directory.
    public var path: String { directory.path }

    /// Throws if the `format` file exists and doesn't name this version's layout.
    private func checkFormat() throws(StoreError) {
        guard let found = try directory.read("format", limit: 1024), found != Self.formatMarker else { return }
        guard found.starts(with: "bramble-store ".utf8) else { throw .fileCorrupt(path: path + "/format") }
        throw .unknownFormat(path: path)
    }

    private func removeTemporaryFiles() throws(StoreError) {
        // Leftovers that can't be removed, for example on a read-only disk, are harmless.
        for name in try directory.names(in: "tmp") { try? directory.remove("tmp/" + name) }
    }

    /// Checks that the disk responds by reading past the page cache. Used by the watchdog.
    ///
    /// The call blocks for as long as the disk hangs.
    public func probe() throws(StoreError) {
        let format = try directory.read("format", limit: 1024, fromDisk: true)
        guard format == Self.formatMarker else { throw .fileCorrupt(path: path + "/format") }
        _ = try directory.read("active", limit: Self.maxActiveFileBytes, fromDisk: true)
    }
}

// Objects.
extension ObjectStore {
    /// Stores `content` unless the store already has it.
    @discardableResult
    public func put(_ content: [UInt8]) throws(StoreError) -> ObjectID {
        let id = ObjectID(hashing: content)
        if try size(of: id) == UInt64(content.count) { return id }
        var batch = ObjectBatch(directory)
        do throws(StoreError) {
            try content.withUnsafeBufferPointer { bytes throws(StoreError) in
                try batch.add(UnsafeRawBufferPointer(bytes), as: id)
            }
            try batch.commit()
        } catch {
            batch.discard()
            throw error
        }
        return id
    }

    /// Stores the data from the descriptor's current offset to its end. It is streamed, so any size works.
    ///
    /// The ID is the hash of the stored bytes, even if the file changes meanwhile.
    public func put(contentsOf descriptor: Int32) throws(StoreError) -> (id: ObjectID, size: UInt64) {
        var batch = ObjectBatch(directory)
        do throws(StoreError) {
            let stored = try batch.add(contentsOf: descriptor, limit: .max)
            try batch.commit()
            return stored
        } catch {
            batch.discard()
            throw error
        }
    }

    /// Whether the store has this object.
    public func contains(_ id: ObjectID) throws(StoreError) -> Bool { try size(of: id) != nil }

    /// The size of an object in bytes; nil if the store does not have it.
    public func size(of id: ObjectID) throws(StoreError) -> UInt64? {
        try directory.size(of: Self.relativePath(of: id))
    }

    /// Returns the path of an object's file, for code that opens it directly.
    public func filePath(of id: ObjectID) -> String { path + "/" + Self.relativePath(of: id) }

    /// Opens an object for sending. It stays readable until the descriptor is closed, even if the object is removed.
    ///
    /// The content is not verified against the hash; compare the size with the manifest's.
    public func open(_ id: ObjectID) throws(StoreError) -> OpenObject {
        let file = Self.relativePath(of: id)
        guard let descriptor = try directory.open(file) else { throw .objectMissing(id) }
        let size = try directory.withStoreError("check", file) { try descriptor.status().size }
        return OpenObject(descriptor: descriptor, size: UInt64(size))
    }

    /// Reads a whole object and verifies its hash.
    ///
    /// A corrupt object is removed, so that the next import of its file restores it.
    public func read(_ id: ObjectID) throws(StoreError) -> [UInt8] {
        let file = Self.relativePath(of: id)
        // The page cache may be corrupt while the disk is fine, so only a mismatch on disk removes the object.
        for fromDisk in [false, true] {
            guard let bytes = try directory.read(file, limit: UInt64(Int32.max), fromDisk: fromDisk) else {
                throw .objectMissing(id)
            }
            if ObjectID(hashing: bytes) == id { return bytes }
        }
        try? discard(id)
        throw .objectCorrupt(id)
    }

    /// The directory of an object, named after the first two hex digits of its hash.
    static func shardPath(of id: ObjectID) -> String { "objects/" + id.description.prefix(2) }

    static func relativePath(of id: ObjectID) -> String {
        let digits = id.digest.hexadecimal
        var path: [UInt8] = []
        path.reserveCapacity(80)
        path += "objects/".utf8
        path += digits[..<2]
        path.append(UInt8(ascii: "/"))
        path += digits[2...]
        return String(decoding: path, as: UTF8.self)
    }
}

/// An object that is open for reading. Its descriptor is closed when the value is destroyed.
public struct OpenObject: ~Copyable, Sendable {
    private let file: OwnedFile
    /// The size in bytes.
    public let size: UInt64

    init(descriptor: consuming OwnedFile, size: UInt64) {
        file = descriptor
        self.size = size
    }

    /// The file descriptor, which this value still owns.
    public var descriptor: Int32 { file.fd }

    /// Transfers ownership of the descriptor to the caller, who must close it.
    public consuming func takeDescriptor() -> Int32 { file.takeDescriptor() }
}
