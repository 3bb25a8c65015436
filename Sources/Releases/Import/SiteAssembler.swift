internal import CLinux
internal import Glibc

/// A site in the making whose files somebody hands over, one by one: a person's command, or an archive that is read.
///
/// Nothing in the store is removed that the site needs, until ``end()``: that is for when its manifest has been kept, or is
/// not wanted. One that is not finished leaves no release, only objects that the next trial need not write again.
public struct SiteAssembler: ~Copyable {
    private let name: String
    var importer: FileImporter
    var skipTracker: SkipTracker
    var diskSpaceGuard: DiskSpaceGuard

    /// `name` is what people call the site's folder or archive; `source` is on the file system that it comes from, and stays
    /// open. With `allowsLosingPages`, what can't be read is left out also if people can read it now. `shouldContinue` is asked again and
    /// again, on the thread of the caller; after a no, all ends with ``ImportError/stopped``.
    public init(
        of name: String, into store: ObjectStore, source: Int32? = nil, allowsLosingPages: Bool = false,
        while shouldContinue: @escaping @Sendable () -> Bool = { true }
    ) {
        self.name = name
        importer = FileImporter(
            name, into: store, source: source, now: SiteImporter.wallClockNanoseconds(), cache: .publishedFiles,
            pin: ObjectPin(in: store), shouldContinue: shouldContinue)
        skipTracker = SkipTracker(served: ServedPaths(of: allowsLosingPages ? nil : store))
        diskSpaceGuard = DiskSpaceGuard(on: store.path)
    }

    /// Takes a file that is open for reading, and stays the caller's. One that has not changed since it last came is not read.
    public mutating func addFile(_ descriptor: Int32, at path: String) throws(ImportError) {
        let file = OwnedFile(descriptor)
        let result = Result { () throws(ImportError) in try addFile(file, at: path) }
        _ = file.takeDescriptor()
        do throws(ImportError) { try result.get() } catch { _ = try skipTracker.skipOrRethrow(error, at: path) }
    }

    private mutating func addFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        // To read from anything else might take for ever.
        guard case .success(let status) = file.status(), status.st_mode & S_IFMT == S_IFREG else {
            return skipTracker.add(SkippedFile(path: path, reason: .special))
        }
        try importer.processFile(file, at: path)
    }

    /// Notes that the site does without a file.
    public mutating func recordSkipped(_ file: SkippedFile) throws(ImportError) {
        let path = name + "/" + file.path
        switch file.reason {
        case .unreadable(let code):
            _ = try skipTracker.skipOrRethrow(.unreadable(file: path, code: code), at: file.path)
        case .changing: _ = try skipTracker.skipOrRethrow(.fileKeptChanging(file: path), at: file.path)
        case .pathTooLong: _ = try skipTracker.skipOrRethrow(.pathTooLong(file: file.path), at: file.path)
        default: skipTracker.add(file)
        }
    }

    /// Forgets which files there are: they come anew.
    public mutating func reset() {
        importer.reset()
        skipTracker.reset()
    }

    /// Makes the objects durable, and says what became of the site. The manifest is given back, not kept.
    public mutating func finish() throws(ImportError) -> ImportedSite {
        let files = try self.importer.finish()
        var precompressor = Precompressor(
            for: self.importer.store, pin: self.importer.pin, while: self.importer.shouldContinue)
        let manifest = try precompressor.precompress(files)
        let site = try SiteImporter.makeImportedSite(
            name, manifest, in: self.importer.store, skippedFiles: skipTracker.skippedFiles,
            filesRead: self.importer.filesRead)
        // Without it the next time takes longer, and no more than that.
        if self.importer.cache.isDirty { try? self.importer.cache.save(to: self.importer.store, .publishedFiles) }
        return site
    }

    /// Gives up because of this. What is whole stays in the store, so that the next trial need not write it again, unless the
    /// disk is full, or it never can be a site.
    public mutating func abandon(after error: ImportError?) {
        switch error {
        case .store(.noSpace), .tooManyFiles, .manifest: importer.abandonAndCleanUp()
        default: importer.abandon()
        }
    }

    /// Lets go of the objects: a release names them now, or nobody wants them.
    public consuming func close() {}
}
