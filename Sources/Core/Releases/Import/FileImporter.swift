internal import SystemPackage

/// Copies a site's new files into the store and builds the site's manifest.
struct FileImporter: SiteWalkerDelegate {
    private let siteName: String
    let store: ObjectStore
    private let now: Int64
    let shouldContinue: @Sendable () -> Bool

    private var manifestBuilder = ManifestBuilder()
    /// The number of files that were read rather than found in the cache.
    private(set) var filesRead = 0
    /// The content hashes that let the next import skip unchanged files.
    var cache: ImportCache
    private var batch: ObjectBatch
    let pin: ObjectPin?

    /// The number of times a changing file is read before giving up.
    private static let maxReadAttempts = 3

    /// `source` is a descriptor on the source files' file system. `now` is the wall-clock time in nanoseconds. The
    /// import is cancelled when `shouldContinue` returns false.
    init(
        _ siteName: String, into store: ObjectStore, source: Int32?, now: Int64,
        cache name: ImportCache.Name = .siteFolder,
        pin: ObjectPin? = nil, shouldContinue: @escaping @Sendable () -> Bool
    ) {
        self.siteName = siteName
        self.store = store
        self.now = now
        self.shouldContinue = shouldContinue
        self.pin = pin
        cache = ImportCache(from: store, name)
        batch = ObjectBatch(store.directory, source: source, pin: pin)
    }

    /// Makes the objects durable and returns the manifest.
    mutating func finish() throws(ImportError) -> Manifest {
        do throws(StoreError) { try batch.commit() } catch { throw .store(error) }
        do throws(ManifestError) { return try manifestBuilder.finish() } catch { throw .manifest(error) }
    }

    /// Abandons the import. Complete objects stay in the store, so that a retry need not write them again.
    mutating func abandon() { batch.abandon() }

    /// Abandons the import and removes its objects, so that a site that didn't fit leaves space for the next one.
    mutating func abandonAndCleanUp() {
        batch.discard()
        pin?.release()
        _ = try? store.removeUnreferenced(keeping: store.releases)
    }

    /// Stores the bytes that `read` produces (see ``ObjectBatch``). They become part of the site only through
    /// `addEntry`.
    mutating func store(_ read: (UnsafeMutableRawBufferPointer) -> Int?) throws(ImportError) -> StoredFile? {
        guard shouldContinue() else { throw .cancelled }
        filesRead += 1
        do throws(StoreError) {
            return try batch.add(read).map { StoredFile(object: $0.id, size: $0.size) }
        } catch {
            throw .store(error)
        }
    }

    mutating func reset() { manifestBuilder = ManifestBuilder() }

    mutating func processFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        guard shouldContinue() else { throw .cancelled }
        let stamp = FileStamp(try status(of: file, at: path))
        if let cachedID = cache.lookUpObject(for: stamp), try isStored(cachedID, size: stamp.size) {
            return try addEntry(path, cachedID, stamp.size)
        }
        filesRead += 1
        for _ in 0..<Self.maxReadAttempts {
            if try addUnlessChanging(file, at: path) { return }
        }
        throw .fileKeptChanging(file: siteName + "/" + path)
    }

    /// Hashes a file and stores it unless the store has it. Returns false if the file changed meanwhile; an object
    /// stored in that case matches its hash, but may mix old and new content.
    private mutating func addUnlessChanging(_ file: borrowing OwnedFile, at path: String) throws(ImportError) -> Bool {
        let before = FileStamp(try status(of: file, at: path))
        var id: ObjectID
        do { id = try batch.hash(file.fd, limit: before.size + 1) } catch { throw unreadableError(path, error) }
        // Hash first, and copy only content that is new and stable: reads don't wear out the SD card.
        guard FileStamp(try status(of: file, at: path)) == before else { return false }
        let wasStored = try isStored(id, size: before.size)
        if !wasStored { id = try copy(file, hashedAs: id, size: before.size, at: path) }
        guard FileStamp(try status(of: file, at: path)) == before, try isStored(id, size: before.size) else {
            return false
        }
        batch.makeSourceDurable(file.fd)
        if !before.isRecentlyChanged(at: now) { cache.insert(id, for: before) }
        try addEntry(path, id, before.size)
        return true
    }

    /// Adds a stored object to the manifest at `path`.
    mutating func addEntry(_ path: String, _ object: ObjectID, _ size: UInt64) throws(ImportError) {
        do throws(ManifestError) {
            try manifestBuilder.append(Manifest.Entry(path: path, object: object, size: size))
        } catch {
            throw error.reason == .tooManyEntries ? .tooManyFiles(directory: siteName) : .manifest(error)
        }
    }

    private mutating func copy(
        _ file: borrowing OwnedFile, hashedAs id: ObjectID, size: UInt64, at path: String
    ) throws(ImportError) -> ObjectID {
        do throws(StoreError) { if try batch.addJustHashed(id, size: size) { return id } } catch { throw .store(error) }
        do { try FileDescriptor(rawValue: file.fd).seek(offset: 0, from: .start) } catch {
            throw unreadableError(path, Errno(error))
        }
        do throws(StoreError) {
            return try batch.add(contentsOf: file.fd, limit: size + 1).id
        } catch {
            if case .sourceUnreadable(let code) = error { throw unreadableError(path, Errno(rawValue: code)) }
            throw .store(error)
        }
    }

    /// Pins the object against garbage collection, and returns whether the store or the batch has it.
    private func isStored(_ id: ObjectID, size: UInt64) throws(ImportError) -> Bool {
        do throws(StoreError) { return try batch.pinAndCheckExists(id, size: size) } catch { throw .store(error) }
    }

    private func status(of file: borrowing OwnedFile, at path: String) throws(ImportError) -> Stat {
        do { return try file.status() } catch { throw unreadableError(path, error) }
    }

    private func unreadableError(_ path: String, _ code: Errno) -> ImportError {
        .unreadable(file: siteName + "/" + path, code: code.rawValue)
    }
}
