internal import CLinux
internal import Glibc

/// A site in the making whose files somebody hands over, one by one: a person's command, or an archive that is read.
///
/// Nothing in the store is removed that the site needs, until ``end()``: that is for when its manifest has been kept, or is
/// not wanted. One that is not finished leaves no release, only objects that the next trial need not write again.
public struct SiteAssembly: ~Copyable {
    private let name: String
    var files: FileImport
    var omissions: Omissions
    var room: Room

    /// `name` is what people call the site's folder or archive; `source` is on the file system that it comes from, and stays
    /// open. With `mayLosePages`, what can't be read is left out also if people can read it now. `isWanted` is asked again and
    /// again, on the thread of the caller; after a no, all ends with ``ImportError/stopped``.
    public init(
        of name: String, into store: ObjectStore, source: Int32? = nil, mayLosePages: Bool = false,
        while isWanted: @escaping @Sendable () -> Bool = { true }
    ) {
        self.name = name
        files = FileImport(
            name, into: store, source: source, now: SiteImporter.wallClock(), cache: .handedOver,
            hold: ObjectHold(in: store), isWanted: isWanted)
        omissions = Omissions(served: ServedPaths(of: mayLosePages ? nil : store))
        room = Room(on: store.path)
    }

    /// Takes a file that is open for reading, and stays the caller's. One that has not changed since it last came is not read.
    public mutating func take(_ descriptor: Int32, at path: String) throws(ImportError) {
        let file = OwnedFile(descriptor)
        let taken = Result { () throws(ImportError) in try take(file, at: path) }
        _ = file.take()
        do throws(ImportError) { try taken.get() } catch { _ = try omissions.tolerate(error, at: path) }
    }

    private mutating func take(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        // To read from anything else might take for ever.
        guard case .success(let status) = file.status(), status.st_mode & S_IFMT == S_IFREG else {
            return omissions.add(SkippedFile(path: path, reason: .special))
        }
        try files.take(file, at: path)
    }

    /// Notes that the site does without a file.
    public mutating func leaveOut(_ file: SkippedFile) throws(ImportError) {
        let path = name + "/" + file.path
        switch file.reason {
        case .unreadable(let code): _ = try omissions.tolerate(.unreadable(file: path, code: code), at: file.path)
        case .changing: _ = try omissions.tolerate(.changing(file: path), at: file.path)
        case .pathTooLong: _ = try omissions.tolerate(.pathTooLong(file: file.path), at: file.path)
        default: omissions.add(file)
        }
    }

    /// Forgets which files there are: they come anew.
    public mutating func startAgain() {
        files.startAgain()
        omissions.startAgain()
    }

    /// Makes the objects durable, and says what became of the site. The manifest is given back, not kept.
    public mutating func finish() throws(ImportError) -> ImportedSite {
        let files = try self.files.finish()
        var versions = VersionMaker(for: self.files.store, hold: self.files.hold, while: self.files.isWanted)
        let manifest = try versions.complete(files)
        let site = try SiteImporter.site(
            name, manifest, in: self.files.store, leftOut: omissions.leftOut, filesRead: self.files.filesRead)
        // Without it the next time takes longer, and no more than that.
        if self.files.cache.isChanged { try? self.files.cache.save(to: self.files.store, .handedOver) }
        return site
    }

    /// Gives up because of this. What is whole stays in the store, so that the next trial need not write it again, unless the
    /// disk is full, or it never can be a site.
    public mutating func abandon(after error: ImportError?) {
        switch error {
        case .store(.noSpace), .tooManyFiles, .manifest: files.clearAway()
        default: files.abandon()
        }
    }

    /// Lets go of the objects: a release names them now, or nobody wants them.
    public consuming func end() {}
}
