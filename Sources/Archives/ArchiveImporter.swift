internal import Glibc
public import Releases

/// Reads a site out of an archive: tar, also compressed with gzip, bzip2, xz or zstd, or zip. What it is, its content tells.
///
/// It may come from anywhere. Nothing in it gets a path outside of the site, it takes no more room than the disk has, and one
/// that was cut off is an error, wherever that was.
public enum ArchiveImport {
    /// Entries beyond this are no site, but a trap; directories and hidden files count.
    static let mostEntries = 1_000_000
    /// A packed archive may need so many bytes of memory; several may come at once.
    private static let mostMemory: UInt64 = 64 << 20

    /// Puts the files of the archive that `descriptor` gives into the site. `tell` learns how many there are so far. The answer
    /// no of `isWanted`, which is asked again and again, ends it with ``ImportError/stopped``.
    public static func read(
        _ descriptor: Int32, into site: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool = { true },
        tell: (Int) -> Void = { _ in }
    ) throws(ArchiveError) {
        let source = ArchiveSource(descriptor, while: isWanted)
        let isZip = try inspect(source)
        let file = isZip ? try seekable(source, descriptor, &site) : nil
        defer { if let file, file != descriptor { close(file) } }
        var leftOut = LeftOut()
        let catalogue = try store(ArchiveReader(source, file: file), in: &site, &leftOut, tell)
        source.drain()
        let tree = catalogue.listed()
        do throws(ImportError) { try place(tree, in: &site, leftOut) } catch { throw .refused(error) }
    }

    /// Checks an archive's first bytes. Returns whether it's a zip.
    static func inspect(_ source: ArchiveSource) throws(ArchiveError) -> Bool {
        let beginning = source.peek(4)
        guard !beginning.isEmpty else { throw source.code.map { .unreadable(code: $0) } ?? .nothing }
        guard ZstdHeader.memory(for: source.peek(ZstdHeader.length)) ?? 0 <= mostMemory else { throw .tooDemanding }
        return beginning.starts(with: "PK".utf8)
    }

    /// A zip has its list of files at the end: what comes through a pipe is put aside first.
    private static func seekable(
        _ source: ArchiveSource, _ descriptor: Int32, _ site: inout SiteAssembly
    ) throws(ArchiveError) -> Int32 {
        if lseek(descriptor, 0, SEEK_SET) == 0 { return descriptor }
        let copy: Int32?
        do throws(ImportError) { copy = try site.scratchFile(source.read) } catch { throw .refused(error) }
        guard let copy else { throw source.code.map { .unreadable(code: $0) } ?? .refused(.stopped) }
        return copy
    }

    private static func store(
        _ reader: ArchiveReader, in site: inout SiteAssembly, _ leftOut: inout LeftOut, _ tell: (Int) -> Void
    ) throws(ArchiveError) -> Catalogue {
        var catalogue = Catalogue()
        var last: SkippedFile?
        var (entries, files) = (0, 0)
        while let entry = try reader.next() {
            entries += 1
            guard entries <= mostEntries else { throw .endless }
            switch EntryPath(entry.path) {
            case .top: catalogue.hasTop = true
            case .nowhere(let skipped):
                if skipped != last { leftOut.add(skipped) }
                last = skipped
            case .place(let path):
                if let item = try item(entry, reader, &site, catalogue) {
                    try catalogue.set(item, at: path)
                    files += 1
                    tell(files)
                } else if case .directory = entry.kind {
                    continue
                } else {
                    leftOut.add(SkippedFile(path: String(decoding: path, as: UTF8.self), reason: .special))
                }
            }
        }
        return catalogue
    }

    /// What the site gets for an entry; nil if that is nothing.
    private static func item(
        _ entry: ArchiveReader.Entry, _ reader: ArchiveReader, _ site: inout SiteAssembly, _ catalogue: Catalogue
    ) throws(ArchiveError) -> Catalogue.Item? {
        switch entry.kind {
        case .directory, .other: return nil
        case .link(let target): return .link(target)
        case .sameAs(let other):
            guard case .place(let path) = EntryPath(other) else { return nil }
            return catalogue[path]
        case .file:
            let stored: StoredFile?
            do throws(ImportError) { stored = try site.store(reader.read) } catch { throw .refused(error) }
            guard let stored else { throw reader.fault() }
            return .file(stored)
        }
    }

    static func place(
        _ tree: ArchiveTree, in site: inout SiteAssembly, _ leftOut: LeftOut
    ) throws(ImportError) {
        var walk = TreeWalk(tree, followsLinks: true)
        do throws(ImportError) {
            try walk.run { file, path throws(ImportError) in try site.add(file, at: path) }
        } catch  where error.isTooMuch {
            // What a link adds must not cost what the site has without it.
            site.startAgain()
            walk = TreeWalk(tree, followsLinks: false)
            try walk.run { file, path throws(ImportError) in try site.add(file, at: path) }
        }
        site.leaveOut(leftOut)
        site.leaveOut(walk.leftOut)
    }
}
