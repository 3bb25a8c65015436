internal import Glibc
public import Releases

/// Imports a site from a zip or tar archive. A tar may be compressed with gzip, bzip2, xz or zstd; the format is
/// detected from the content.
///
/// The archive is untrusted: no entry can escape the site or fill the disk, and truncation at any point is an error.
public enum ArchiveImporter {
    /// The maximum number of entries, including directories and hidden files. It guards against archive bombs.
    static let maxEntries = 1_000_000

    /// Adds the files of the archive read from `descriptor` to `site`. `onProgress` receives the number of files so
    /// far. `shouldContinue` is polled; returning false ends the import with ``ImportError/cancelled``.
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

    /// Checks an archive's first bytes, rejecting empty input. Returns whether it is a zip.
    static func validateAndDetectZip(_ source: ArchiveSource) throws(ArchiveError) -> Bool {
        let prefix = source.peek(4)
        guard !prefix.isEmpty else { throw source.errorCode.map { .unreadable(code: $0) } ?? .empty }
        return prefix.starts(with: "PK".utf8)
    }

    /// Returns a seekable descriptor, spooling a pipe to a temporary file. A zip's central directory is at its end.
    private static func makeSeekable(
        _ source: ArchiveSource, _ descriptor: Int32, _ site: inout SiteAssembler
    ) throws(ArchiveError) -> Int32 {
        if lseek(descriptor, 0, SEEK_SET) == 0 { return descriptor }
        let spooled: Int32?
        do throws(ImportError) { spooled = try site.spoolToTemporaryFile(source.read) } catch {
            throw .importFailed(error)
        }
        guard let spooled else { throw source.errorCode.map { .unreadable(code: $0) } ?? .importFailed(.cancelled) }
        return spooled
    }

    /// Writes every file's content to the object store, and returns the entries by path.
    private static func storeEntries(
        _ reader: ArchiveReader, in site: inout SiteAssembler, _ skippedFiles: inout SkipSummary,
        _ onProgress: (Int) -> Void
    ) throws(ArchiveError) -> ArchiveCatalog {
        var catalog = ArchiveCatalog()
        var lastSkipped: SkippedFile?
        var (entryCount, fileCount) = (0, 0)
        while let entry = try reader.next() {
            entryCount += 1
            guard entryCount <= maxEntries else { throw .tooManyEntries }
            switch EntryPath(entry.path) {
            case .root: catalog.hasRootEntry = true
            case .skipped(let skipped):
                if skipped != lastSkipped { skippedFiles.add(skipped) }
                lastSkipped = skipped
            case .sitePath(let path):
                if let item = try storeEntry(entry, reader, &site, catalog) {
                    try catalog.set(item, at: path)
                    fileCount += 1
                    onProgress(fileCount)
                } else if case .directory = entry.kind {
                    continue
                } else {
                    skippedFiles.add(SkippedFile(path: String(decoding: path, as: UTF8.self), reason: .special))
                }
            }
        }
        return catalog
    }

    /// Stores an entry's content and returns its catalog item; nil if the entry adds nothing to the site.
    private static func storeEntry(
        _ entry: ArchiveReader.Entry, _ reader: ArchiveReader, _ site: inout SiteAssembler, _ catalog: ArchiveCatalog
    ) throws(ArchiveError) -> ArchiveCatalog.Item? {
        switch entry.kind {
        case .directory, .other: return nil
        case .symlink(let target): return .symlink(target)
        case .hardLink(let target):
            guard case .sitePath(let path) = EntryPath(target) else { return nil }
            return catalog[path]
        case .file:
            let stored: StoredFile?
            do throws(ImportError) { stored = try site.store(reader.read) } catch { throw .importFailed(error) }
            guard let stored else { throw reader.lastError() }
            return .file(stored)
        }
    }

    /// Adds the tree's files to the site and records the skipped ones.
    static func addTree(
        _ tree: ArchiveTree, in site: inout SiteAssembler, _ skippedFiles: SkipSummary
    ) throws(ImportError) {
        var walker = ArchiveTreeWalker(tree, followsLinks: true)
        do throws(ImportError) {
            try walker.forEachFile { file, path throws(ImportError) in try site.add(file, at: path) }
        } catch  where error.exceedsLimits {
            // If symbolic links made the site too large, retry without them instead of failing.
            site.reset()
            walker = ArchiveTreeWalker(tree, followsLinks: false)
            try walker.forEachFile { file, path throws(ImportError) in try site.add(file, at: path) }
        }
        site.recordSkipped(skippedFiles)
        site.recordSkipped(walker.skippedFiles)
    }
}
