internal import Glibc

/// Takes the files of a site into the store, those that it does not have yet.
struct FileImporter: SiteWalkerDelegate {
    private let siteName: String
    let store: ObjectStore
    private let now: Int64
    let shouldContinue: @Sendable () -> Bool

    private var manifestBuilder = ManifestBuilder()
    private(set) var filesRead = 0
    /// What the next import may rely on.
    var cache: ImportCache
    private var batch: ObjectBatch
    let pin: ObjectPin?

    /// How often a file that changes is read before it is given up.
    private static let maxReadAttempts = 3

    /// `source` is on the file system that the files come from. `now` is the wall clock's time in nanoseconds. The import ends
    /// when it is not wanted any more.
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

    /// Makes the objects durable, and answers with what names them.
    mutating func finish() throws(ImportError) -> Manifest {
        do throws(StoreError) { try batch.commit() } catch { throw .store(error) }
        do throws(ManifestError) { return try manifestBuilder.finish() } catch { throw .manifest(error) }
    }

    /// Gives up. What is whole stays in the store, so that the next attempt need not write it again.
    mutating func abandon() { batch.abandon() }

    /// Gives up, and leaves nothing: there was no room for all of it, and what came of it must not be in the way of the next.
    mutating func abandonAndCleanUp() {
        batch.discard()
        pin?.release()
        _ = try? store.removeUnreferenced(keeping: store.releases)
    }

    /// Stores what `read` gives, see ``ObjectBatch``; it belongs to the site only when it gets a path.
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
        if let known = cache.lookUpObject(for: stamp), try isStored(known, size: stamp.size) {
            return try addEntry(path, known, stamp.size)
        }
        filesRead += 1
        for _ in 0..<Self.maxReadAttempts {
            if try addUnlessChanging(file, at: path) { return }
        }
        throw .fileKeptChanging(file: siteName + "/" + path)
    }

    /// Reads a file and stores it unless the store has it. False if it was changed meanwhile: what was stored then is
    /// whole in itself, but perhaps half of the old and half of the new file.
    private mutating func addUnlessChanging(_ file: borrowing OwnedFile, at path: String) throws(ImportError) -> Bool {
        let before = FileStamp(try status(of: file, at: path))
        var id: ObjectID
        switch batch.hash(file.fd, limit: before.size + 1) {
        case .success(let hash): id = hash
        case .failure(let code): throw unreadableError(path, code)
        }
        // Hashed first and copied only if new and whole: reading wears out no card.
        guard FileStamp(try status(of: file, at: path)) == before else { return false }
        let isKnown = try isStored(id, size: before.size)
        if !isKnown { id = try copy(file, limit: before.size + 1, at: path) }
        guard FileStamp(try status(of: file, at: path)) == before, try isStored(id, size: before.size) else {
            return false
        }
        batch.makeSourceDurable(file.fd)
        if !before.isRecentlyChanged(at: now) { cache.insert(id, for: before) }
        try addEntry(path, id, before.size)
        return true
    }

    mutating func addEntry(_ path: String, _ object: ObjectID, _ size: UInt64) throws(ImportError) {
        do throws(ManifestError) {
            try manifestBuilder.append(Manifest.Entry(path: path, object: object, size: size))
        } catch {
            throw error.reason == .tooManyEntries ? .tooManyFiles(directory: siteName) : .manifest(error)
        }
    }

    private mutating func copy(
        _ file: borrowing OwnedFile, limit: UInt64, at path: String
    ) throws(ImportError) -> ObjectID {
        guard lseek(file.fd, 0, SEEK_SET) == 0 else { throw unreadableError(path, ErrnoError(errno)) }
        do throws(StoreError) {
            return try batch.add(contentsOf: file.fd, limit: limit).id
        } catch {
            if case .sourceUnreadable(let code) = error { throw unreadableError(path, ErrnoError(code)) }
            throw .store(error)
        }
    }

    private func isStored(_ id: ObjectID, size: UInt64) throws(ImportError) -> Bool {
        do throws(StoreError) { return try batch.pinAndCheckExists(id, size: size) } catch { throw .store(error) }
    }

    private func status(of file: borrowing OwnedFile, at path: String) throws(ImportError) -> stat {
        switch file.status() {
        case .success(let status): return status
        case .failure(let code): throw unreadableError(path, code)
        }
    }

    private func unreadableError(_ path: String, _ code: ErrnoError) -> ImportError {
        .unreadable(file: siteName + "/" + path, code: code.rawValue)
    }
}
