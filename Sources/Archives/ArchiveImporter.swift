internal import Glibc
public import Releases

/// Reads a site out of an archive: tar, also compressed with gzip, bzip2, xz or zstd, or zip. What it is, its content tells.
///
/// It may come from anywhere. Nothing in it gets a path outside of the site, it takes no more room than the disk has, and one
/// that was cut off is an error, wherever that was.
public enum ArchiveImporter {
    /// Entries beyond this are no site, but a trap; directories and hidden files count.
    static let maxEntries = 1_000_000
    /// A packed archive may need so many bytes of memory; several may come at once.
    private static let maxWindowBytes: UInt64 = 64 << 20

    /// Puts the files of the archive that `descriptor` gives into the site. `tell` learns how many there are so far. The answer
    /// no of `shouldContinue`, which is asked again and again, ends it with ``ImportError/stopped``.
    public static func read(
        _ descriptor: Int32, into site: inout SiteAssembler,
        while shouldContinue: @escaping @Sendable () -> Bool = { true },
        onProgress: (Int) -> Void = { _ in }
    ) throws(ArchiveError) {
        let source = ArchiveSource(descriptor, while: shouldContinue)
        let isZip = try validateAndDetectZip(source)
        let file = isZip ? try makeSeekable(source, descriptor, &site) : nil
        defer { if let file, file != descriptor { close(file) } }
        var skippedFiles = SkipSummary()
        let catalog = try storeEntries(ArchiveReader(source, file: file), in: &site, &skippedFiles, onProgress)
        source.drain()
        let tree = catalog.makeTree()
        do throws(ImportError) { try addTree(tree, in: &site, skippedFiles) } catch { throw .importFailed(error) }
    }

    /// Checks an archive's first bytes. Returns whether it's a zip.
    static func validateAndDetectZip(_ source: ArchiveSource) throws(ArchiveError) -> Bool {
        let prefix = source.peek(4)
        guard !prefix.isEmpty else { throw source.errorCode.map { .unreadable(code: $0) } ?? .empty }
        guard ZstdHeader.windowSize(for: source.peek(ZstdHeader.maxLength)) ?? 0 <= maxWindowBytes else {
            throw .memoryLimitExceeded
        }
        return prefix.starts(with: "PK".utf8)
    }

    /// A zip has its list of files at the end: what comes through a pipe is put aside first.
    private static func makeSeekable(
        _ source: ArchiveSource, _ descriptor: Int32, _ site: inout SiteAssembler
    ) throws(ArchiveError) -> Int32 {
        if lseek(descriptor, 0, SEEK_SET) == 0 { return descriptor }
        let copy: Int32?
        do throws(ImportError) { copy = try site.spoolToTemporaryFile(source.read) } catch {
            throw .importFailed(error)
        }
        guard let copy else { throw source.errorCode.map { .unreadable(code: $0) } ?? .importFailed(.cancelled) }
        return copy
    }

    private static func storeEntries(
        _ reader: ArchiveReader, in site: inout SiteAssembler, _ skippedFiles: inout SkipSummary,
        _ onProgress: (Int) -> Void
    ) throws(ArchiveError) -> ArchiveCatalog {
        var catalog = ArchiveCatalog()
        var last: SkippedFile?
        var (entries, files) = (0, 0)
        while let entry = try reader.next() {
            entries += 1
            guard entries <= maxEntries else { throw .tooManyEntries }
            switch EntryPath(entry.path) {
            case .root: catalog.hasRootEntry = true
            case .skipped(let skipped):
                if skipped != last { skippedFiles.add(skipped) }
                last = skipped
            case .sitePath(let path):
                if let item = try storeEntry(entry, reader, &site, catalog) {
                    try catalog.set(item, at: path)
                    files += 1
                    onProgress(files)
                } else if case .directory = entry.kind {
                    continue
                } else {
                    skippedFiles.add(SkippedFile(path: String(decoding: path, as: UTF8.self), reason: .special))
                }
            }
        }
        return catalog
    }

    /// What the site gets for an entry; nil if that is nothing.
    private static func storeEntry(
        _ entry: ArchiveReader.Entry, _ reader: ArchiveReader, _ site: inout SiteAssembler, _ catalog: ArchiveCatalog
    ) throws(ArchiveError) -> ArchiveCatalog.Item? {
        switch entry.kind {
        case .directory, .other: return nil
        case .symlink(let target): return .symlink(target)
        case .hardLink(let other):
            guard case .sitePath(let path) = EntryPath(other) else { return nil }
            return catalog[path]
        case .file:
            let stored: StoredFile?
            do throws(ImportError) { stored = try site.store(reader.read) } catch { throw .importFailed(error) }
            guard let stored else { throw reader.lastError() }
            return .file(stored)
        }
    }

    static func addTree(
        _ tree: ArchiveTree, in site: inout SiteAssembler, _ skippedFiles: SkipSummary
    ) throws(ImportError) {
        var walker = ArchiveTreeWalker(tree, followsLinks: true)
        do throws(ImportError) {
            try walker.forEachFile { file, path throws(ImportError) in try site.add(file, at: path) }
        } catch  where error.exceedsLimits {
            // What a link adds must not cost what the site has without it.
            site.reset()
            walker = ArchiveTreeWalker(tree, followsLinks: false)
            try walker.forEachFile { file, path throws(ImportError) in try site.add(file, at: path) }
        }
        site.recordSkipped(skippedFiles)
        site.recordSkipped(walker.skippedFiles)
    }
}
