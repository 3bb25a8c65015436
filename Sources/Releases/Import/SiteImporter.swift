internal import CLinux
internal import Glibc
internal import Synchronization

/// Makes a release of a directory.
///
/// Its files, and what links in it lead to as long as that is in the directory, too; nothing outside of it can get into the
/// site. Hidden files and special files are left out and reported. So is what can't be read, unless the active release has
/// it: then the import stops, because it would take away a page that people can read.
public enum SiteImporter {
    /// What answers at the site's own address.
    static let firstPages: Set<String> = ["index.html", "index.htm"]

    /// Puts the files below `directory` into the store. The manifest is given back, not kept.
    ///
    /// `directory` itself may be a link. Files that have not changed since the last import are not read again.
    public static func importSite(at directory: String, into store: ObjectStore) throws(ImportError) -> ImportedSite {
        try store.directory.releasesLock.withLock { _ throws(ImportError) in
            try importLocked(at: directory, into: store, now: wallClock())
        }
    }

    /// The import itself, for a caller that holds the store's lock. `now` is the wall clock's time in nanoseconds.
    static func importLocked(
        at directory: String, into store: ObjectStore, now: Int64, compressing: Bool = true,
        while isWanted: @escaping @Sendable () -> Bool = { true }
    ) throws(ImportError) -> ImportedSite {
        let root = try open(directory)
        let files = FileImport(directory, into: store, source: root.number, now: now, isWanted: isWanted)
        var tree = SiteTree(directory, served: ServedPaths(of: store), root: root, reader: files)
        let manifest: Manifest
        do throws(ImportError) {
            try tree.walk(root)
            var versions = VersionMaker(for: store, hold: nil, while: isWanted)
            let files = try tree.reader.finish()
            manifest = compressing ? try versions.complete(files) : files
        } catch {
            tree.reader.abandon()
            throw error
        }
        var site = try site(directory, manifest, in: store, leftOut: tree.leftOut, filesRead: tree.reader.filesRead)
        if tree.reader.cache.isChanged {
            do throws(StoreError) {
                try tree.reader.cache.save(to: store)
            } catch {
                site.warnings.append(.cacheNotKept(error))
            }
        }
        return site
    }

    /// As many as a person reads.
    private static let mostProblems = 20

    /// What became of the files of `name`: an error if there are none.
    static func site(
        _ name: String, _ manifest: Manifest, in store: ObjectStore, leftOut: LeftOut, filesRead: Int
    ) throws(ImportError) -> ImportedSite {
        guard !manifest.files.isEmpty else { throw nothing(in: name, but: leftOut) }
        let hasFirstPage = firstPages.contains { manifest.files[$0] != nil }
        var warnings: [ImportWarning] = hasFirstPage ? [] : [.noIndexPage(directory: name)]
        let (problems, lostPassword) = store.ruleProblems(in: manifest)
        if let lostPassword { throw .passwordLost(lostPassword) }
        warnings += problems.prefix(mostProblems).map { .rule($0) }
        if problems.count > mostProblems { warnings.append(.moreRules(problems.count - mostProblems)) }
        return ImportedSite(manifest: manifest, leftOut: leftOut, warnings: warnings, filesRead: filesRead)
    }

    /// Why there is no file to serve: that one can't be read says more than that there are none.
    private static func nothing(in directory: String, but leftOut: LeftOut) -> ImportError {
        guard let fault = leftOut.faults.files.first else {
            return .empty(directory: directory, skipped: leftOut.count)
        }
        let file = directory + "/" + fault.path
        return switch fault.reason {
        case .unreadable(let code): .unreadable(file: file, code: code)
        case .pathTooLong: .pathTooLong(file: fault.path)
        case .outside: .outside(file: fault.path)
        default: .changing(file: file)
        }
    }

    static func open(_ directory: String) throws(ImportError) -> OwnedFile {
        let root = Glibc.open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if root >= 0 { return OwnedFile(root) }
        switch errno {
        case ENOENT: throw .missing(directory: directory)
        case ENOTDIR: throw .notADirectory(path: directory)
        case let code: throw .unreadable(file: directory, code: code)
        }
    }

    static func wallClock() -> Int64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return FileStamp.nanoseconds(time)
    }
}
