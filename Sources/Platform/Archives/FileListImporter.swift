public import Releases

/// Builds a site from objects that are already stored, given a list of hashes and paths in `sha256sum` format.
public enum FileListImporter {
    /// An error in importing a file list.
    public enum Failure: Error, Equatable, Sendable {
        /// The list has no lines.
        case empty
        /// The line with this 1-based number is not in `sha256sum` format, is too long, or has no terminating newline.
        case badLine(Int)
        /// Reading the list failed; `code` is the `errno` value.
        case unreadable(code: Int32)
        /// The listed files are not a valid site, or the import was cancelled.
        case importFailed(ImportError)
    }

    /// The listed files whose content is not in the store.
    public struct MissingFiles: Equatable, Sendable {
        /// The number of missing files.
        public var count = 0
        /// The raw bytes of the paths as written in the list, each followed by a newline, as input for `tar -T`.
        public var lines: [UInt8] = []
    }

    private static let maxLines = 1_000_000
    /// Longer than a line for any path that a system allows.
    private static let maxLineLength = 16 << 10
    private static let chunkBytes = 64 << 10
    private static let newline = UInt8(ascii: "\n")

    /// Adds the files of the list read from `descriptor` to `site`, unless some are missing. `shouldContinue` is
    /// polled; returning false ends the import with ``ImportError/cancelled``.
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
        if source.isCancelled { throw .importFailed(.cancelled) }
        if let code = source.errorCode { throw .unreadable(code: code) }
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

    /// Records a listed file in `catalog`, in `skippedFiles`, or in `missing` if its content is not in the store.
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
