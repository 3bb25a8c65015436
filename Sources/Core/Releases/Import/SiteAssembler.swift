public import SiteRules
internal import SystemPackage

/// Builds a release from files that are supplied one by one, by a command or from an archive.
///
/// The site's objects are pinned until ``close()``, so call that after saving or dropping the manifest. An unfinished
/// import leaves no release, only objects that a retry need not write again.
public struct SiteAssembler: ~Copyable {
    private let name: String
    var importer: FileImporter
    var skipTracker: SkipTracker
    var diskSpaceGuard: DiskSpaceGuard
    /// Other hosts' rule files above the selected start page.
    private var outerRules: [String] = []

    /// Creates an assembler for the folder or archive called `name` in messages.
    ///
    /// `source` is a descriptor on the source file system and must stay open. With `allowsLosingPages`, unreadable
    /// files are skipped even if the active release serves them. `shouldContinue` is polled on the caller's thread;
    /// once it returns false, calls throw ``ImportError/cancelled``.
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

    /// Adds a file that is open for reading; the caller keeps ownership of the descriptor. A file that is unchanged
    /// since the last import is not read.
    public mutating func addFile(_ descriptor: Int32, at path: String) throws(ImportError) {
        let file = OwnedFile(descriptor)
        let result = Result { () throws(ImportError) in try addFile(file, at: path) }
        _ = file.takeDescriptor()
        do throws(ImportError) { try result.get() } catch { _ = try skipTracker.skipOrRethrow(error, at: path) }
    }

    private mutating func addFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        // Reading anything but a regular file could block forever.
        guard (try? file.status())?.type == .regular else {
            return skipTracker.add(SkippedFile(path: path, reason: .special))
        }
        try importer.processFile(file, at: path)
    }

    /// Records a skipped file. Throws if an error would remove a page that the active release serves.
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

    /// Clears the file list, so that the files can be supplied again.
    public mutating func reset() {
        importer.reset()
        skipTracker.reset()
    }

    /// Narrows the received files to the site of the ``StartPage`` at `path`. Does nothing for nil.
    /// `passwords` returns a folder's rules, given a function that reads its files by name.
    public mutating func selectStartPage(_ path: String?, passwords: ((String) -> [UInt8]) -> HeaderRules)
        throws(ImportError)
    {
        guard let path else { return }
        let (site, page, store) = (try importer.finish(), StartPage(path), importer.store)
        try page.checkPasswords(of: site.files) { paths in
            passwords { name in paths[name].flatMap { try? store.readRulesFile($0, of: site) } ?? [] }
        }
        outerRules = OuterRules.find(above: page, in: site)
        try page.select(from: site.files) { path, file throws(ImportError) in
            try importer.addEntry(path, file.object, file.size)
        }
    }

    /// Drops the server code that `live` doesn't serve already. With `isAdding`, its version of such a file stays.
    public mutating func omitServerCode(over live: Manifest?, isAdding: Bool) throws(ImportError) {
        let site = try importer.finish()
        let code = Set(ForeignFiles.serverCode(in: site, over: live))
        for file in site.files {
            if !code.contains(file.path) {
                try importer.addEntry(file.path, file.object, file.size)
            } else if isAdding, let old = live?.files[file.path], try pinStoredFile(old.object) != nil {
                try importer.addEntry(old.path, old.object, old.size)
            }
        }
    }

    /// Makes the objects durable, adds compressed variants and returns the site. The manifest is not saved.
    public mutating func finish(translating translator: (any SiteTranslator)? = nil) throws(ImportError) -> ImportedSite
    {
        var files = try self.importer.finish()
        let edits = try translator?.edits(to: files, skipping: skipTracker.skippedFiles) ?? SiteEdits()
        files = try edits.apply(to: files, using: &self.importer)
        var precompressor = Precompressor(
            for: self.importer.store, pin: self.importer.pin, while: self.importer.shouldContinue)
        let manifest = try precompressor.precompress(files)
        var site = try SiteImporter.makeImportedSite(
            name, manifest, in: self.importer.store, skippedFiles: skipTracker.skippedFiles,
            filesRead: self.importer.filesRead, outerRules: outerRules)
        site.add(edits.warnings)
        // A failure here only slows down the next import.
        if self.importer.cache.isDirty { try? self.importer.cache.save(to: self.importer.store, .publishedFiles) }
        return site
    }

    /// Abandons the import after `error`. Complete objects stay in the store for a retry, unless the disk is full or
    /// the files can never form a valid manifest.
    public mutating func abandon(after error: ImportError?) {
        switch error {
        case .store(.noSpace), .tooManyFiles, .manifest: importer.abandonAndCleanUp()
        default: importer.abandon()
        }
    }

    /// Unpins the objects. Call this once a saved manifest references them or they are no longer needed.
    public consuming func close() {}
}
