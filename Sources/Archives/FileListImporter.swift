public import Releases

/// Makes a site of files that the store has already, after a list of their hashes and paths as `sha256sum` prints it.
public enum FileListImporter {
    /// Why a list is of no use.
    public enum Failure: Error, Equatable, Sendable {
        /// It has no line.
        case empty
        /// This line, counted from 1, is none of `sha256sum`, or has no end.
        case badLine(Int)
        /// What it names can't become a site; or nobody wants it any more.
        case importFailed(ImportError)
    }

    /// The paths that the store has no content for.
    public struct MissingFiles: Equatable, Sendable {
        /// How many there are.
        public var count = 0
        /// The paths as the list has them, each with a line end: `tar -T` reads them.
        public var lines: [UInt8] = []
    }

    private static let maxLines = 1_000_000
    /// A path that no system has.
    private static let maxLineLength = 16 << 10
    private static let chunkBytes = 64 << 10
    private static let newline = UInt8(ascii: "\n")

    /// Puts the files of the list that `descriptor` gives into the site, if all are there. The answer no of `shouldContinue`, which is
    /// asked again and again, ends it with ``ImportError/stopped``.
    public static func read(
        _ descriptor: Int32, into site: inout SiteAssembler,
        while shouldContinue: @escaping @Sendable () -> Bool = { true }
    ) throws(Failure) -> MissingFiles {
        let source = ArchiveSource(descriptor, while: shouldContinue)
        var (catalog, skippedFiles, missing) = (ArchiveCatalog(), SkipSummary(), MissingFiles())
        var (lineNumber, line) = (0, [UInt8]())
        var chunk = [UInt8](repeating: 0, count: chunkBytes)
        while let count = chunk.withUnsafeMutableBytes({ source.read(into: $0) }), count > 0 {
            var rest = chunk[..<count]
            while let end = rest.firstIndex(of: newline) {
                line += rest[..<end]
                rest = rest[(end + 1)...]
                lineNumber += 1
                guard lineNumber <= maxLines else { throw tooManyFilesError }
                guard let file = FileListLine(line[...]) else { throw .badLine(lineNumber) }
                line.removeAll(keepingCapacity: true)
                try addLine(file, into: &site, &catalog, &skippedFiles, &missing)
            }
            line += rest
            guard line.count <= maxLineLength else { throw .badLine(lineNumber + 1) }
        }
        if source.isCancelled || source.errorCode != nil { throw .importFailed(.cancelled) }
        guard line.isEmpty else { throw .badLine(lineNumber + 1) }
        guard lineNumber > 0 else { throw .empty }
        guard missing.count == 0 else { return missing }
        let tree = catalog.makeTree()
        do throws(ImportError) { try ArchiveImporter.addTree(tree, in: &site, skippedFiles) } catch {
            throw .importFailed(error)
        }
        return missing
    }

    private static let tooManyFilesError = Failure.importFailed(.tooManyFiles(directory: "the list"))

    private static func addLine(
        _ file: FileListLine, into site: inout SiteAssembler, _ catalog: inout ArchiveCatalog,
        _ skippedFiles: inout SkipSummary,
        _ missing: inout MissingFiles
    ) throws(Failure) {
        if file.path.starts(with: "./".utf8) { catalog.hasRootEntry = true }
        switch EntryPath(file.path) {
        case .root: return
        case .skipped(let skipped): skippedFiles.add(skipped)
        case .sitePath(let path):
            let stored: StoredFile?
            do throws(ImportError) { stored = try site.pinStoredFile(file.object) } catch { throw .importFailed(error) }
            guard let stored else {
                missing.count += 1
                missing.lines += file.rawPath + [newline]
                guard missing.count <= Manifest.maximumEntries, missing.lines.count <= Manifest.maximumEncodedBytes
                else {
                    throw tooManyFilesError
                }
                return
            }
            do throws(ArchiveError) { try catalog.set(.file(stored), at: path) } catch { throw tooManyFilesError }
        }
    }
}
